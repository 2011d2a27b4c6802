using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Keeps the damage that checks could not repair in the store too, and gives it to a new state as their findings.
/// Paths are hashed, so that the record has no name that was purged since.
/// </summary>
public sealed partial class SavedDamage(IStateDb state, SyncPair pair)
{
    private const string Suffix = ".damage";
    private const int Version = 1;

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
                "before the state was lost, a check found a content of it damaged, and could not repair it",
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

    // Parts are checked by several nodes, and repositories have no such files.
    private static ISystemFileStore? FilesOf(IStore store) =>
        store.Facts is { Division: null, IsRepository: false } ? store.GetCapability<ISystemFileStore>() : null;

    private static string HashOf(TreePath path) => Convert.ToHexStringLower(SHA256.HashData(path.Bytes));

    private static byte[] Encode(IEnumerable<Finding> findings) =>
        JsonRecord.Write(
            Version,
            json =>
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
            }
        );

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
