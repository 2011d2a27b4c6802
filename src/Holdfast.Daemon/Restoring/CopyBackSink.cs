using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Daemon.Restoring;

/// <summary>Takes from the plan of a restore what must not be done, and reports what stays as it is.</summary>
/// <remarks>It goes by the operation's own path: a planner may decide about a name only when it sees the next.</remarks>
internal sealed class CopyBackSink(
    IPlanSink sink,
    Dictionary<TreePath, string> refused,
    bool isForced,
    Fidelity common,
    RestoredMetadata metadata,
    List<Finding> findings
) : IPlanSink
{
    public required HashSet<TreePath> Standing { get; init; }

    public required HashSet<TreePath> Renewed { get; init; }

    public void Add(Operation operation)
    {
        if (
            (operation.Kind == OperationKind.Replace && Renewed.Contains(operation.Path))
            || (operation.Kind == OperationKind.Adopt && Standing.Contains(operation.Path))
        )
            operation = operation with { CompareContent = false };
        if (
            operation.Kind
                is OperationKind.Create
                    or OperationKind.Replace
                    or OperationKind.Adopt
                    or OperationKind.SetMetadata
            && refused.TryGetValue(operation.Path, out var why)
        )
        {
            Report(new Finding(SnapshotRestore.StaleLog, Severity.Warning, operation.Path, why));
            return;
        }
        if (metadata.Plan(operation, Report) is not { } allowed)
            return;
        operation = allowed;
        if (operation.Kind is OperationKind.Create or OperationKind.MakeDirectory)
            operation = operation with { Reason = "missing" };
        if (
            isForced
            || operation
                is not {
                    Kind: OperationKind.Adopt or OperationKind.SetMetadata,
                    Source: { IsDirectory: false } source,
                    Destination: { } there
                }
        )
            sink.Add(operation);
        else
        {
            ReportMetadata(source, there);
            if (operation.Kind == OperationKind.Adopt)
                sink.Add(operation with { Metadata = Metadata.Of(source, MetadataParts.None) });
        }
    }

    public void Report(Finding finding)
    {
        if (finding.Code == Finding.Extraneous)
            return;
        // A restore does not have the settings of a job.
        if (finding.Code == "acl" && !isForced)
            finding = finding with { Advice = "add --force to replace it" };
        if (findings.Count < SnapshotRestore.MaxLeft)
            findings.Add(finding);
        sink.Report(finding);
    }

    /// <summary>Reports that something keeps another owner or mode than the copy has.</summary>
    /// <param name="copy">The saved entry.</param>
    /// <param name="there">The one that stays.</param>
    /// <param name="exposes">Whether it grants access that the saved entry denied.</param>
    public void ReportMetadata(Entry copy, Entry there, bool exposes = false)
    {
        metadata.Compare(copy, there, Report);
        var kept = new List<string>(2);
        if (common.Owner && (copy.Uid, copy.Gid) != (there.Uid, there.Gid))
            kept.Add($"owner {there.Uid}:{there.Gid} instead of {copy.Uid}:{copy.Gid}");
        // The group bits of the original are a mask, which a copy without its ACL does not have.
        var isComparable = copy.Kind != EntryKind.Symlink && !(copy.LacksAcl && there.Xattrs is { HasAcl: true });
        // A server shows no lists, and the mask of one in place of these bits.
        isComparable &= common.KeepsAcls() || copy.Xattrs is not { HasAcl: true } || copy.Mode != there.Mode;
        if (common.KeepsAcls() && copy.Xattrs is { HasAcl: true } wanted && there.Xattrs?.HasSameAcl(wanted) == false)
            kept.Add("other access than the access control list of the copy gives");
        var hadNone = copy is { LacksAcl: false, Xattrs: { HasAcl: false, IsAclUnknown: false } };
        if (common.KeepsAcls() && hadNone && there.Xattrs is { HasAcl: true })
            kept.Add("an access control list that the copy does not have");
        var limited = common.LimitForGroup(copy.ForStore(common.KeepsAcls()), there);
        if (common.Mode && isComparable && Comparable(limited) != Comparable(there))
            kept.Add($"mode {Convert.ToString(there.Mode, 8)} instead of {Convert.ToString(limited.Mode, 8)}");
        if (exposes && kept.Count == 0)
            kept.Add("more access than the copy gives");
        if (kept.Count > 0)
            Report(
                new Finding(Finding.Conflict, Severity.Warning, there.Path, $"it keeps {string.Join(" and ", kept)}")
            );
    }

    // Set-id bits of files are not copied.
    private static int Comparable(Entry entry) => entry.IsDirectory ? entry.Mode : entry.Mode & ~Entry.SetIds;
}
