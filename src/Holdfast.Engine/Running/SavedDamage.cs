using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Keeps the damage that is not repaired in the store too, and gives it to a new state as their findings.
/// Paths are hashed, so that the record has no name that was purged since.
/// </summary>
public sealed partial class SavedDamage(IStateDb state, SyncPair pair)
{
    private const string Suffix = ".damage";
    private const int Version = 1;

    /// <summary>The <see cref="Finding.Subject"/> of damage to some snapshots. Subjects can be concatenated.</summary>
    public static string SubjectOf(IEnumerable<(long First, long Last)> snapshots) =>
        string.Concat(snapshots.Select(range => FormattableString.Invariant($"{range.First}-{range.Last},")));

    /// <summary>The finding about a store that does not take the record.</summary>
    public static Finding Unsaved(StoreException cause) =>
        new(
            "damage-unsaved",
            Severity.Info,
            TreePath.Root,
            $"only this machine knows which snapshots are damaged: {cause.Message}"
        );

    /// <summary>Adds the contents that a run has found lost, until a check looks at them. Needs the store's lock.</summary>
    internal async Task AddAsync(
        IStore store,
        IEnumerable<Finding> losses,
        DateTimeOffset now,
        CancellationToken cancellation
    )
    {
        var (owner, name) = (Finding.OfChecks + pair.Job, store.Facts.Name);
        var known = await ListAsync(store, cancellation);
        var added = new List<Finding>();
        foreach (var loss in losses)
        {
            var code = loss.Code == Finding.LostVersion ? Finding.Version : "differs";
            var subject = SubjectOf(await FindSnapshotsAsync(loss, cancellation));
            var before = known.Find(one => (one.Code, one.Path) == (code, loss.Path));
            if (
                subject.Length == 0
                || (
                    before is not null
                    && (
                        code != Finding.Version
                        || $",{before.Subject}".Contains($",{subject}", StringComparison.Ordinal)
                    )
                )
            )
                continue;
            var mark = before
                ?? new Finding(
                    code,
                    Severity.Info,
                    loss.Path,
                    "the snapshots with its lost content are listed as damaged"
                );
            known.Remove(mark);
            added.Add(mark with { Store = name, Subject = mark.Subject + subject });
        }
        if (added.Count == 0)
            return;
        await state.Findings.ReplaceAsync(owner, name, Scope.Of([]), added, now, cancellation);
        await WriteAsync(store, known.Where(IsMark).Concat(added), cancellation);
    }

    /// <summary>Makes the record agree with the findings that are still open. Takes the store's lock for that.</summary>
    public async Task RenewAsync(IStore store, CancellationToken cancellation)
    {
        var marks = (await ListAsync(store, cancellation)).FindAll(IsMark);
        if (!await DiffersAsync(store, marks, cancellation))
            return;
        await using var held = await StoreLocking.LockAsync(store, cancellation);
        await WriteAsync(store, marks, cancellation);
    }

    /// <summary>Whether a store has another record than these findings give.</summary>
    public async Task<bool> DiffersAsync(IStore store, IEnumerable<Finding> findings, CancellationToken cancellation)
    {
        if (FilesOf(store) is not { } files || await NameAsync(cancellation) is not { } name)
            return false;
        var saved = await StoreWriter.ReadTextAsync(files, name, cancellation) ?? Encode([]);
        return !saved.Span.SequenceEqual(Encode(findings));
    }

    /// <summary>Replaces the record. Needs the store's lock.</summary>
    public async Task WriteAsync(IStore store, IEnumerable<Finding> findings, CancellationToken cancellation)
    {
        if (FilesOf(store) is { } files && await NameAsync(cancellation) is { } name)
            await files.WriteSystemFileAsync(StoreWriter.Folder, name, Encode(findings), cancellation);
    }

    /// <summary>Opens the findings of the record, after the catalog was read.</summary>
    /// <returns>A finding if the record cannot be read.</returns>
    internal async Task<IReadOnlyList<Finding>> ReadAsync(
        IStore store,
        DateTimeOffset now,
        CancellationToken cancellation
    )
    {
        if (
            FilesOf(store) is not { } files
            || await NameAsync(cancellation) is not { } name
            || await StoreWriter.ReadTextAsync(files, name, cancellation) is not { } text
        )
            return [];
        if (JsonRecord.Read(text, Decode) is not { } saved)
        {
            var message = $".holdfast/{StoreWriter.Folder}/{name} is damaged, so damaged snapshots may pass for exact";
            return [new Finding("catalog", Severity.Warning, TreePath.Root, message, "run: holdfast verify --read")];
        }
        if (saved.Count == 0)
            return [];
        var found = await state
            .Versions.OfStoreAsync(store.Facts.Uuid, cancellation)
            .Select(version => version.Path)
            .Concat(state.Baselines.ReadAsync(pair, Scope.All, cancellation).Select(row => row.Path))
            .Where(path => saved.Contains(HashOf(path)))
            .Distinct()
            .Select(path => new Finding(
                Finding.Version,
                Severity.Error,
                path,
                "before the state was lost, a content of it was found damaged or missing",
                "'holdfast verify' reads it again"
            )
            {
                Store = store.Facts.Name,
                Subject = string.Concat(saved[HashOf(path)]),
            })
            .ToListAsync(cancellation);
        var scope = Scope.Of(found.Select(one => new ScopeItem(one.Path, false)));
        await state.Findings.ReplaceAsync(
            Finding.OfChecks + pair.Job,
            store.Facts.Name,
            scope,
            found,
            now,
            cancellation
        );
        return [];
    }

    private static bool IsMark(Finding finding) => finding.Subject is not null;

    private async Task<List<Finding>> ListAsync(IStore store, CancellationToken cancellation) =>
        [
            .. (await state.Findings.OpenAsync(Finding.OfChecks + pair.Job, int.MaxValue, cancellation))
                .Select(one => one.Finding)
                .Where(one => one.Store == store.Facts.Name),
        ];

    // A lost version is the last content that has ended. A lost copy is the last one of all.
    private async Task<IEnumerable<(long, long)>> FindSnapshotsAsync(Finding loss, CancellationToken cancellation)
    {
        var scope = Scope.Of([new ScopeItem(loss.Path, false)]);
        // Another file is in the way, and no copy is recorded at its place.
        if (loss.Code == Finding.Conflict && await state.Baselines.FindFileAsync(pair, loss.Path, cancellation) is null)
            return [];
        var last = await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation);
        var states = await state
            .Snapshots.ReadAllAsync(pair, scope, cancellation)
            .Where(one =>
                one.Row.Path == loss.Path && !one.Row.IsDirectory && (one.Until > 0 || loss.Code != Finding.LostVersion)
            )
            .ToListAsync(cancellation);
        return states
            .Where(one => SavedState.HasSameContent(one.Row, states[^1].Row))
            .Select(one => (one.Since, one.Until > 0 ? one.Until - 1 : last[0].Number));
    }

    // Parts are checked by several nodes.
    private static ISystemFileStore? FilesOf(IStore store) =>
        store.Facts.Division is null ? store.GetCapability<ISystemFileStore>() : null;

    private static string HashOf(TreePath path) => Convert.ToHexStringLower(SHA256.HashData(path.Bytes));

    private static byte[] Encode(IEnumerable<Finding> findings) => JsonRecord.Write(Version, json =>
        {
            json.WriteStartArray("damaged");
            foreach (var finding in findings.OrderBy(one => HashOf(one.Path), StringComparer.Ordinal))
            {
                json.WriteStartObject();
                json.WriteString("path", HashOf(finding.Path));
                json.WriteString("snapshots", finding.Subject ?? "");
                json.WriteEndObject();
            }
            json.WriteEndArray();
        });

    private static ILookup<string?, string>? Decode(JsonElement record) =>
        record.GetProperty("version").GetInt32() != Version
            ? null
            : record
                .GetProperty("damaged")
                .EnumerateArray()
                .ToLookup(
                    one => one.GetProperty("path").GetString(),
                    one =>
                        one.GetProperty("snapshots").GetString() is { } ranges && Ranges().IsMatch(ranges)
                            ? ranges
                            : throw new FormatException("no ranges of snapshots")
                );

    [GeneratedRegex(@"\A([0-9]{1,18}-[0-9]{1,18},)*\z")]
    private static partial Regex Ranges();

    private async ValueTask<string?> NameAsync(CancellationToken cancellation) =>
        await state.Catalogs.FindAsync(pair, cancellation) is { } catalog ? catalog.Name + Suffix : null;
}
