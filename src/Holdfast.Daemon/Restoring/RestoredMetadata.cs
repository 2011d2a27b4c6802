using System.Collections.Concurrent;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Decides which recorded metadata a restore sets, and names the rest. What copies never get is set after an entry
/// was written.
/// </summary>
/// <param name="state">The records of the store that is read.</param>
/// <param name="past">What is restored.</param>
/// <param name="to">The store that it is restored to.</param>
/// <param name="request">What is asked for.</param>
/// <param name="unfinished">What interrupted restores have left there.</param>
internal sealed class RestoredMetadata(
    IStateDb state,
    IStore past,
    IStore to,
    RestoreRequest request,
    UnfinishedDirectories unfinished
)
{
    private const int MaxOmitted = 1000;

    // SELinux gives it to every file.
    private const string SystemLabel = "security.selinux";
    private const int OthersRead = 0b100;
    private const FileFlags PrivilegedFlags = FileFlags.Immutable | FileFlags.AppendOnly;
    private readonly IPrivilegeStore? _setter = to.GetCapability<IPrivilegeStore>();
    private readonly IMetadataStore? _lists = to.GetCapability<IMetadataStore>() is { SetsAclsLater: true } own
        ? own
        : null;
    private readonly Fidelity _target = to.Facts.Fidelity;
    private readonly Lazy<bool> _isStateOfRoot = new(() =>
        PermissionReader.Read(state.Location, most: 1, levels: 0)[0].Permissions is { Owner: 0 } own
        && (own.Mode & Modes.O22) == 0
    );
    private readonly ConcurrentQueue<Outcome> _last = new();
    private readonly ConcurrentQueue<Finding> _omitted = new();
    private volatile bool _hasSet;
    private bool _hasOtherOwners;

    /// <summary>Takes from an operation what must not or cannot be set, and reports it.</summary>
    /// <returns>Null if nothing is left of it.</returns>
    public Operation? Plan(Operation operation, Action<Finding> report)
    {
        if (operation.Source is not { } source || operation.Kind == OperationKind.MakeDirectory || !IsOurs(operation))
            return operation;
        var wanted = AsRecorded(source);
        if (SpecialFile.Of(source) is { } special && operation.Kind != OperationKind.Adopt)
        {
            var isHarmless = _setter is not null && !special.IsPrivileged && (_target.Owner || !special.IsDevice);
            if (!isHarmless && Doubt(source) is { } cause)
            {
                var command = $"mknod -m {Convert.ToString(source.Mode, 8)} {Place(source)} {special}";
                var message = $"the {(special == SpecialFile.Fifo ? "FIFO" : "device")} is not restored: {cause}";
                report(
                    new Finding(SnapshotRestore.Attributes, Severity.Warning, source.Path, message, Advice(command))
                );
                return null;
            }
        }

        if (source.Saved is { IsMalformed: true })
            report(Finding.Malformed(source.Path));
        if (request.IsOfBackup && operation.Kind == OperationKind.Replace && IsListOfDisks(source.Path))
            report(OtherDisks(source.Path));
        if (source.Saved is { IsTorn: true } torn)
            report(Torn(source.Path, torn.HadLog));
        else if (source is { IsFile: true, Saved.IsUnfinished: true } && DumpFiles.Has(source.Path))
            report(CutOff(source.Path));
        // A later run that has seen it in the source has recorded its status time.
        if (
            source.Saved is { } row
            && row.Uncopied.HasFlag(UncopiedAttributes.Inferred)
            && (
                row.GoneAt > 0
                || (
                    row.Source.Ctime == 0
                    && operation.Destination is null
                    && (row.IsDirectory || past is RestoredView { CopiesKeepAttributes: false })
                )
            )
        )
            report(Inferred(source.Path));
        else if (source.Saved is null && source.Uncopied.HasFlag(UncopiedAttributes.Inferred) && IsWritten(operation))
            report(Unrecorded(source.Path));
        ReportUnkept(operation, wanted, report);
        if (wanted.Uncopied.HasFlag(UncopiedAttributes.Capabilities) && wanted.Xattrs?.HasCapabilities != true)
        {
            if (operation.Destination?.Xattrs?.HasCapabilities != true || IsWritten(operation))
                report(
                    Describe(wanted, new Omission(WithheldPart.Attribute, "they are not recorded", Xattrs.Capability))
                );
        }

        wanted = Allowed(operation, wanted, report);
        // Setting the same mode or owner again would clear the set-id bits of a file that stays.
        if (
            SetIdsOf(wanted) != SetIdsOf(source)
            && operation is { Destination: { } there, Metadata: { } metadata }
            && (there.Mode, there.Uid, there.Gid) == (source.Mode, source.Uid, source.Gid)
        )
            operation = operation with
            {
                Metadata = metadata with { Parts = metadata.Parts & ~(MetadataParts.Mode | MetadataParts.Owner) },
            };
        return ReferenceEquals(wanted, source) ? operation : operation with { Source = wanted };
    }

    /// <summary>Reports the other attributes and flags of an entry that is there already, and stays as it is.</summary>
    public void Compare(Entry source, Entry there, Action<Finding> report)
    {
        if (IsUnfinished(source, there))
            return;
        if (_target.Mode && (SetIdsOf(source) & ~there.Mode) != 0)
            report(Describe(source, new Omission(WithheldPart.SetIds, "the file was there already")));
        if (string.Join("; ", Differences(AsRecorded(source), there)) is { Length: > 0 } text)
            report(new Finding(Finding.Conflict, Severity.Warning, source.Path, text));
    }

    /// <summary>Sets what copies never get, on the entries of a batch that was restored.</summary>
    public async ValueTask SetAsync(IReadOnlyList<Outcome> outcomes, CancellationToken cancellation)
    {
        if (_lists is not null)
            await SetListsAsync(_lists, outcomes, cancellation);
        foreach (var copy in outcomes.Where(one => one.Kind == OutcomeKind.Done).Select(one => one.Operation))
        {
            if (copy is { Kind: OperationKind.Create or OperationKind.Replace, From: { } first })
                Note(
                    new Finding(
                        SnapshotRestore.Attributes,
                        Severity.Warning,
                        copy.Path,
                        $"it is a copy of {first}, and no hard link: they are on different file systems"
                    )
                );
        }
        foreach (var outcome in _setter is null ? [] : outcomes)
        {
            if (
                outcome
                is not { Kind: OutcomeKind.Done, Operation: { Source: { } wanted } operation, Written: not null }
            )
                continue;
            if (
                !(HasWithheld(wanted) || HasOthers(operation))
                || operation.Kind == OperationKind.MakeDirectory
                || !IsOurs(operation)
            )
                continue;
            if (wanted.Xattrs is { Flags: not FileFlags.None } || (wanted.Links > 1 && HasPrivileges(wanted)))
                _last.Enqueue(outcome);
            else
                await SetAsync(outcome, wanted, cancellation);
        }
    }

    /// <summary>Sets the rest after the run: an entry with flags cannot get further names or entries.</summary>
    /// <param name="isComplete">Whether no other copy has to supply files.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>What could not be set.</returns>
    public async ValueTask<IReadOnlyCollection<Finding>> FinishAsync(bool isComplete, CancellationToken cancellation)
    {
        // Earlier versions recorded the hash of a file only for the name under which they copied it.
        foreach (var outcome in _last.OrderBy(outcome => outcome.Hash is null))
        {
            var wanted = outcome.Operation.Source!;
            if (
                !isComplete
                && wanted is { IsDirectory: true, Xattrs: { } own }
                && own.Flags.HasFlag(FileFlags.Immutable)
            )
            {
                Note(Describe(wanted, new Omission(WithheldPart.Flags, "files are missing in it")));
                wanted = wanted with { Xattrs = own with { Flags = FileFlags.None } };
            }

            await SetAsync(outcome, wanted, cancellation);
        }

        if (_hasSet && to.GetCapability<IStagingStore>() is { } staging)
            await staging.FlushAsync(cancellation);
        return _omitted;
    }

    private async ValueTask SetAsync(Outcome outcome, Entry wanted, CancellationToken cancellation)
    {
        _hasSet = true;
        try
        {
            var hasOthers = HasOthers(outcome.Operation);
            // Stored plans do not keep the record of an entry.
            var saved = wanted.Saved;
            if (saved is null && (hasOthers || HasPrivileges(wanted)))
                saved = (await past.StatAsync(wanted.Path, cancellation))?.Saved;
            // An entry keeps what it has if its record may be incomplete.
            var removes = hasOthers && saved is { IsExtraChecked: true };
            foreach (
                var omitted in await _setter!.SetPrivilegesAsync(
                    outcome.Written!,
                    wanted,
                    saved?.Hash,
                    removes,
                    cancellation
                )
            )
                Note(Describe(wanted, omitted));
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            var message = $"its attributes, set-id bits or flags are not set: {e.Cause}";
            Note(new Finding(SnapshotRestore.Attributes, Severity.Warning, wanted.Path, message));
        }
    }

    // A list applies only with the group of the original.
    private async ValueTask SetListsAsync(
        IMetadataStore store,
        IReadOnlyList<Outcome> outcomes,
        CancellationToken cancellation
    )
    {
        var wanted = new List<Entry>();
        foreach (var outcome in outcomes)
        {
            if (
                outcome
                    is not { Kind: OutcomeKind.Done, Operation: { Source: { } source } operation, Written: { } written }
                || source.Kind == EntryKind.Symlink
                || operation.Kind == OperationKind.MakeDirectory
                || !IsOurs(operation)
            )
                continue;
            var isKnown = source.Xattrs is { ContainsAcl: true };
            if (isKnown && written.Gid != source.Gid)
                Note(OtherList(source, "it does not have the group of the original"));
            wanted.Add(written with { Xattrs = isKnown && written.Gid == source.Gid ? source.Xattrs : null });
        }

        try
        {
            foreach (var entry in await store.SetAclsAsync(wanted, cancellation))
                Note(OtherList(entry, "its server has no setfacl, allows no commands, or refuses the list"));
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            wanted.ForEach(entry => Note(OtherList(entry, e.Cause)));
        }
    }

    private static Finding Inferred(TreePath path) =>
        new(
            SnapshotRestore.Attributes,
            Severity.Warning,
            path,
            "the run that saved it was lost before it recorded owners, permissions and attributes; it has those of its copy",
            "check them with ls -l and getfacl"
        );

    private static Finding Unrecorded(TreePath path) =>
        new(
            SnapshotRestore.Attributes,
            Severity.Warning,
            path,
            "the run that saved it did not end, and this store keeps no owners, permissions and attributes; only you have access to it",
            "set them with chown and chmod"
        );

    private bool IsListOfDisks(TreePath path) =>
        path.Name.EndsWith("tab"u8) && $"{to.Facts.Location.TrimEnd('/')}/{path}" is "/etc/fstab" or "/etc/crypttab";

    private static Finding OtherDisks(TreePath path) =>
        new(
            SnapshotRestore.Attributes,
            Severity.Warning,
            path,
            "it names the disks of the saved machine, without which this one may not boot",
            "check it with 'findmnt --verify', and the network settings too; the replaced files are in the trash"
        );

    private static Finding Torn(TreePath path, bool isDatabase) =>
        new(
            SnapshotRestore.Attributes,
            Severity.Warning,
            path,
            isDatabase
                ? "its log was missing when it was saved, so it may lack commits"
                : "it kept changing while it was saved, and may be inconsistent",
            "check it with its application; 'holdfast versions' lists earlier ones"
        );

    private static Finding CutOff(TreePath path) =>
        new(
            SnapshotFindings.Doubtful,
            Severity.Warning,
            path,
            "it was still being written when it was saved, so its end may be missing",
            "test it before you use it; 'holdfast versions' lists other versions"
        );

    private static Finding OtherList(Entry entry, string cause) =>
        new(
            SnapshotRestore.Attributes,
            Severity.Warning,
            entry.Path,
            $"its access control list is not that of the original: {cause}",
            "check it with getfacl"
        );

    private void Note(Finding finding)
    {
        if (_omitted.Count < MaxOmitted)
            _omitted.Enqueue(finding);
    }

    private static int SetIdsOf(Entry entry) => entry.IsFile ? entry.Mode & Entry.SetIds : 0;

    private static bool HasPrivileges(Entry entry) => SetIdsOf(entry) != 0 || entry.Xattrs is { HasCapabilities: true };

    private static bool HasWithheld(Entry entry) =>
        SetIdsOf(entry) != 0 || entry.Xattrs is { Withheld.IsEmpty: false } or { Flags: not FileFlags.None };

    // Whether what is overwritten has attributes that the original did not have.
    private bool HasOthers(Operation operation) =>
        request.Force
        && operation.Destination?.Xattrs is { } there
        && (operation.Source!.Xattrs ?? Xattrs.None) is var own
        && (
            there.Withheld.Keys.Except(own.Withheld.Keys).Any() || (there.Flags & ~own.Flags).HasFlag(FileFlags.NoDump)
        );

    private static bool IsWritten(Operation operation) =>
        operation
            is { Kind: OperationKind.Create or OperationKind.Replace or OperationKind.Link, CompareContent: false }
                or { Destination: null };

    // What stands there already keeps what it has, unless the restore is forced.
    private bool IsOurs(Operation operation) =>
        request.Force
        || IsWritten(operation)
        || operation.Source!.IsDirectory
        || (operation.Kind == OperationKind.Adopt && IsUnfinished(operation.Source, operation.Destination!));

    // An interrupted restore has written it, and nobody has changed its owner, permissions or time since.
    private bool IsUnfinished(Entry source, Entry there) =>
        !source.IsDirectory
        && unfinished.IsNew(there)
        && (source.Uid, source.Gid, source.Mode & ~Entry.SetIds, source.Mtime)
            == (there.Uid, there.Gid, there.Mode & ~Entry.SetIds, there.Mtime);

    // Attributes that were read from a copy say nothing about those that copies never get.
    private static Entry AsRecorded(Entry entry)
    {
        var recorded = entry.Saved?.Extra?.Xattrs ?? Xattrs.None;
        if (entry.Xattrs is not { } own || (own.Withheld == recorded.Withheld && own.Flags == recorded.Flags))
            return entry;
        return entry with
        {
            Xattrs = new Xattrs(own.Values, own.HasAcl) { Withheld = recorded.Withheld, Flags = recorded.Flags },
            Uncopied = entry.Uncopied | (own.Uncopied & UncopiedAttributes.Capabilities),
        };
    }

    /// <summary>Why an entry gets no privileges; null if it may get them.</summary>
    private string? Doubt(Entry entry)
    {
        if (_setter is null)
            return $"{to.Facts.Name} cannot store that";
        if (!_target.Owner)
            return "that needs root";
        if (entry.Saved is not { } row)
            return "it is not as a job recorded it";
        // An earlier version may have taken its records from any catalog.
        if (!request.TrustsBackup && (row.IsUnverified || !(row.IsExtraChecked || past.Facts.HasTrustedCatalogs)))
            return $"others than root can have written the catalog in {past.Facts.Name}"
                + (request.IsOfBackup ? " (if you trust it, repeat with --trust-backup --force)" : "");
        return _isStateOfRoot.Value ? null : $"others than root can write to {state.Location}";
    }

    private Entry Allowed(Operation operation, Entry wanted, Action<Finding> report)
    {
        var own = wanted.Xattrs ?? Xattrs.None;
        var isPrivileged = HasPrivileges(wanted) || (own.Flags & PrivilegedFlags) != FileFlags.None;
        if (!HasWithheld(wanted) || (_setter is not null && !isPrivileged) || Doubt(wanted) is not { } cause)
            return wanted;
        var there = IsWritten(operation) ? null : operation.Destination;
        // A file that has these bits loses them if its content turns out to differ.
        if (SetIdsOf(wanted) != 0 && _target.Mode)
            report(Describe(wanted, new Omission(WithheldPart.SetIds, cause)));
        var refused = own.Withheld.Keys.Where(name => _setter is null || name == Xattrs.Capability).ToList();
        var kept = there?.Xattrs ?? Xattrs.None;
        foreach (var name in refused.Where(name => !kept.Withheld.ContainsKey(name)))
            report(Describe(wanted, new Omission(WithheldPart.Attribute, cause, name)));
        var flags = _setter is null ? own.Flags : own.Flags & PrivilegedFlags;
        if ((flags & ~kept.Flags) != FileFlags.None)
            report(Describe(wanted, new Omission(WithheldPart.Flags, cause)));
        var withheld = own
            .Withheld.RemoveRange(refused)
            .SetItems(kept.Withheld.Where(one => refused.Contains(one.Key)));
        return wanted with
        {
            Mode = wanted.Mode & ~SetIdsOf(wanted),
            Xattrs = wanted.Xattrs is null
                ? null
                : new Xattrs(own.Values, own.HasAcl) { Withheld = withheld, Flags = own.Flags & ~flags },
        };
    }

    // What copies get, but the target cannot keep.
    private void ReportUnkept(Operation operation, Entry source, Action<Finding> report)
    {
        if (!IsWritten(operation))
            return;
        if (
            source.LacksAcl
            || (
                source.Xattrs is { HasAcl: true } lists
                && !_target.KeepsAcls()
                && (_lists is null || lists.IsAclUnknown)
            )
        )
        {
            var which = source.LacksAcl ? "this copy does not have" : $"{to.Facts.Name} cannot store";
            Report(
                $"it had an access control list, which {which}; its mode gives nobody more access",
                "set it again with setfacl"
            );
        }

        if (!_target.Xattrs && source.Xattrs?.WithoutAcl().Values is { IsEmpty: false } values)
            Report($"it had extended attributes, which {to.Facts.Name} cannot store: {string.Join(", ", values.Keys)}");
        else if (
            source is { Xattrs: null, Saved: { XattrDigest.IsEmpty: false, HasAcl: false } }
            && past is RestoredView { CopiesKeepAttributes: false }
        )
            Report("it had extended attributes, which this copy does not have");

        if (
            _target.Mode
            && source.Kind != EntryKind.Symlink
            && _target.LimitForGroup(source).Mode is var mode
            && mode != source.Mode
        )
        {
            var (limited, recorded) = (Convert.ToString(mode, 8), Convert.ToString(source.Mode, 8));
            Report(
                $"it cannot get group {(uint)source.Gid}, so its mode is {limited} instead of {recorded}",
                "restore it as root"
            );
        }

        var losesOwner =
            _target is { Mode: true, Owner: false } && _setter is not null && source.Uid != Ownership.CurrentUser;
        if (losesOwner && source.Saved is { KnowsOwner: true } && !_hasOtherOwners)
        {
            _hasOtherOwners = true;
            Report(
                $"it belonged to user {(uint)source.Uid}; this and other entries of other users now belong to you",
                "restore them as root"
            );
        }

        if (source.Mtime is long.MaxValue or -long.MaxValue)
            Report("its modification time was outside the years 1678 to 2262, and is set to that limit");

        var isPlain =
            source.Kind != EntryKind.Symlink && source.Uid == Ownership.CurrentUser && (source.Mode & OthersRead) != 0;
        var isLimitedDisk = !_target.Mode && !request.KeepsPath && !to.Facts.IsRemote;
        if (isLimitedDisk && !isPlain && source.Saved is { KnowsOwner: true } && !_hasOtherOwners)
        {
            _hasOtherOwners = true;
            Report(
                "this and other entries lose owner and mode, and links become files: the file system cannot store them",
                "restore to a Linux file system"
            );
        }

        void Report(string message, string? advice = null) =>
            report(new Finding(SnapshotRestore.Attributes, Severity.Warning, source.Path, message, advice));
    }

    private static IEnumerable<string> Differences(Entry wanted, Entry there)
    {
        if (wanted.Xattrs is not { } own || there.Xattrs is not { } kept)
            yield break;
        var others = kept.WithoutAcl().All.ToDictionary();
        foreach (var (name, value) in own.WithoutAcl().All)
        {
            if (!others.Remove(name, out var other))
                yield return $"it lacks the attribute {name}";
            else if (!value.SequenceEqual(other))
                yield return $"it keeps another value of the attribute {name}";
        }
        if ((own.Flags & ~kept.Flags) != FileFlags.None)
            yield return $"it lacks the flags {Letters(own.Flags)}";
        // The record of an earlier version may be incomplete.
        if (wanted.Saved is not { IsExtraChecked: true })
            yield break;
        foreach (var name in others.Keys.Where(name => name != SystemLabel))
            yield return $"it keeps the added attribute {name}";
        if ((kept.Flags & ~own.Flags) is var added and not FileFlags.None)
            yield return $"it keeps the added flags {Letters(added)}";
    }

    private Finding Describe(Entry wanted, Omission omitted)
    {
        var (mode, flags) = (Convert.ToString(wanted.Mode, 8), Letters(wanted.Xattrs?.Flags ?? FileFlags.None));
        var (what, advice) = omitted switch
        {
            { Part: WithheldPart.SetIds } => (
                $"its mode was {mode}, but setuid and setgid bits are not set",
                Advice($"chmod {mode} {Place(wanted)}")
            ),
            { Part: WithheldPart.Flags } => (
                $"it had the flags {flags}, which are not set",
                Advice($"chattr {flags} {Place(wanted)}")
            ),
            { Name: Xattrs.Capability } => (
                "it had capabilities, which are not set",
                SettingAdvice(wanted, Xattrs.Capability)
            ),
            _ => ($"it had the attribute {omitted.Name}, which is not set", SettingAdvice(wanted, omitted.Name!)),
        };
        var code = omitted.Part == WithheldPart.SetIds ? SnapshotRestore.SetIds : SnapshotRestore.Attributes;
        return new Finding(code, Severity.Warning, wanted.Path, $"{what}: {omitted.Cause}", advice);
    }

    private string? SettingAdvice(Entry wanted, string name) =>
        wanted.Xattrs is { } own && own.Withheld.TryGetValue(name, out var value)
            ? Advice(
                $"setfattr -h -n {ShellWord.Of(name)} -v 0s{Convert.ToBase64String(value.AsSpan())} {Place(wanted)}"
            )
            : "if you trust the file, set them again with setcap";

    private static string Letters(FileFlags flags) =>
        $"+{(flags.HasFlag(FileFlags.Immutable) ? "i" : "")}{(flags.HasFlag(FileFlags.AppendOnly) ? "a" : "")}{(flags.HasFlag(FileFlags.NoDump) ? "d" : "")}";

    private string? Advice(string command) => _setter is null ? null : $"if you trust the file, run: {command}";

    private string Place(Entry entry) => ShellWord.Of($"{to.Facts.Location.TrimEnd('/')}/{entry.Path}");
}
