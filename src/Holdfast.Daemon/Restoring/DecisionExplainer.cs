using System.Globalization;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Restoring;

/// <summary>Puts what decides about a name in one job into sentences.</summary>
internal sealed class DecisionExplainer(HoldfastConfig config, JobConfig job, string destination)
{
    private readonly List<DecisionRow> _rows = [];

    public IReadOnlyList<DecisionRow> Rows => _rows;

    /// <summary>Where the job was said.</summary>
    public string? Place => Text(job.Place);

    /// <summary>Where one of the job's words was said, or else the job.</summary>
    public string? OriginOf(string word) => config.OriginOf($"jobs.{job.Name}.{word}") is { Kind: not OriginKind.Default } origin ? Text(origin) : Place;

    public void Add(string by, string decision, string? origin) => _rows.Add(Row(by, decision, origin));

    public DecisionRow Row(string by, string decision, string? origin) => new() { Job = job.Name, By = by, Decision = decision, Origin = origin };

    public void Filter(FilterDecision decision)
    {
        if (decision.Rule is { } rule) Add("filter", decision.Included ? $"included: first matching rule is '{rule.Text}'" : $"excluded: first rule that matches it or a parent directory is '{rule.Text}'", rule.Origin);
        else if (job.Filters.Rules.Count > 0) Add("filter", $"included: no filter rule matches", Place);
    }

    /// <summary>Names the rule of a permissions job that applies to the path.</summary>
    public void Rule(TreePath path)
    {
        if (job.Rules.Count == 0) return;
        if (job.Rules.FirstOrDefault(rule => rule.Path.Covers(path)) is not { } rule) Add("rule", "no entry of 'rules' matches, so the settings of the job apply", Place);
        else Add("rule", $"the first matching entry of 'rules' is '{rule.Path}': {string.Join(", ", Settings(rule))}", Text(rule.Place));
    }

    public void Baseline(SinglePathPlan plan)
    {
        foreach (var row in plan.Rows)
        {
            var content = row.Kind != EntryKind.File ? row.Kind == EntryKind.Symlink ? $"a link to {TreePath.Show(row.Target.Span)}"
                : row.IsDirectory ? "a directory" : "a FIFO or device, recorded without a copy"
                : $"{HumanFormat.Bytes(row.Size)}, {(row.Hash is { } hash ? hash.ToString() : "never read")}{(row.VerifiedAt > 0 ? $", verified on {Date(row.VerifiedAt)}" : "")}";
            Add("baseline", $"last synced with {destination}: {content}", null);
        }
        foreach (var change in plan.Changes.Where(change => change.Baseline is not null || change.Source is not null))
        {
            if (change.Baseline is null) continue;
            if (Words(change.SourceState) is { } source) Add("baseline", $"in {job.From}: {source}", null);
            if (Words(change.DestinationState) is { } there) Add("baseline", $"in {destination}: {there}", null);
        }
        if (plan.Rows.Count == 0 && job.From is not null) Add("baseline", $"never synced between {job.From} and {destination}", null);
    }

    public void Plan(SinglePathPlan plan, Entry? entry)
    {
        foreach (var finding in plan.Findings)
        {
            // One name cannot tell whether the others lie in the tree; the run, which sees them all, can.
            if (finding.Code == "hard-link") Add("rule", $"has {entry?.Links ?? 0} hard links: a run changes it only if all of them are in the tree", OriginOf("kind"));
            else Add("rule", $"{finding.Message}{(finding.Advice is { } advice ? $" ({advice})" : "")}", OriginOf(WordOf(finding.Code)));
        }
        foreach (var operation in plan.Operations)
            Add("rule", $"the next run would {Verb(operation)} ({operation.Reason})", OriginOf("kind"));
        if (plan.Operations.Count == 0 && plan.Findings.Count == 0) Add("rule", "the next run would not change it", Place);
    }

    public void Open(TreePath path, IReadOnlyList<(string Job, Finding Finding, DateTimeOffset Since)> open)
    {
        foreach (var (_, finding, since) in open)
        {
            var above = finding.Code is "unlisted" or "mount-skipped" && path.IsBelow(finding.Path);
            if (finding.Path == path || above)
                Add("finding", $"{(above ? $"parent directory {finding.Path}: " : "")}{finding.Message} (open since {HumanFormat.Utc(since)})", null);
        }
    }

    public void Guards(RunRecord? last)
    {
        if (last?.State == RunState.Refused) Add("guard", $"the last run needs approval: {last.Message}; run it anyway with: holdfast approve {last.Id}", OriginOf("max-delete"));
        else if (last?.State == RunState.Failed) Add("guard", $"the last run failed: {last.Message}", null);
    }

    private static IEnumerable<string> Settings(PermissionRuleConfig rule)
    {
        if (rule.Owner is { } owner) yield return $"owner {owner}";
        if (rule.DirectoryMode is { } directories) yield return $"directories {directories}";
        if (rule.FileMode is { } files) yield return $"files {files}";
    }

    private string Verb(Operation operation) => operation.Kind switch
    {
        OperationKind.Create => $"copy it to {destination}",
        OperationKind.Replace when operation.CompareContent => $"compare the contents, and replace the file in {destination} if they differ",
        OperationKind.Replace => $"replace the file in {destination}, which moves to the trash",
        OperationKind.Remove => $"move it to the trash in {destination}",
        OperationKind.RemoveDirectory => $"remove the directory in {destination} if it is empty",
        OperationKind.MakeDirectory => $"create the directory in {destination}",
        OperationKind.SetMetadata or OperationKind.FinishDirectory => $"set {operation.Reason} in {destination}",
        OperationKind.Adopt when operation.CompareContent => "compare the contents, and record them as synced if they are identical",
        OperationKind.Adopt => "record both sides as synced",
        OperationKind.Forget => "remove its record",
        OperationKind.Check => "read both sides and compare",
        OperationKind.Vacate => $"keep it in {destination}",
        _ => operation.Kind.ToString().ToLowerInvariant(),
    };

    private static string? Words(SideState state) => state switch
    {
        SideState.Same => "unchanged",
        SideState.Suspect => "possibly changed: its inode data differs, so the next run checks it",
        SideState.Metadata => "same content, but a different owner, mode or time",
        SideState.Content => "changed content",
        SideState.Removed => "missing",
        SideState.Unknown => "unknown",
        _ => null,
    };

    private static string WordOf(string code) => code switch { "conflict" => "conflict", "extraneous" => "extraneous", "acl" => "acl", "mount-skipped" => "mounts", _ => "kind" };

    private static string? Text(Origin origin) => origin.Kind == OriginKind.Default ? null : origin.ToString();

    private static string Date(long seconds) => DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
}
