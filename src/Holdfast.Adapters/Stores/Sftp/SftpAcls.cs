using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Reads and sets access control lists with commands on the server. SFTP does not show them, and reports their mask as
/// the access of the group.
/// </summary>
internal sealed class SftpAcls(SftpCommands shell, SftpPaths places)
{
    private const int KeptDirectories = 256;
    private const int NamesAtOnce = 4000;
    private readonly Lock _gate = new();
    private readonly Dictionary<TreePath, Task<Dictionary<string, Xattrs>>> _known = [];

    /// <summary>Adds their lists to the listed entries that have any. A new list changes nothing that SFTP shows.</summary>
    /// <exception cref="StoreException">The command did not finish.</exception>
    public async IAsyncEnumerable<Entry> AddToAsync(
        IAsyncEnumerable<Entry> listing,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        lock (_gate)
            _known.Clear();
        await foreach (var chunk in listing.Chunk(NamesAtOnce).WithCancellation(cancellation))
        {
            var found = await FindAsync([.. chunk.Where(entry => entry.Kind != EntryKind.Symlink)], "", cancellation);
            foreach (var entry in chunk)
                yield return found.Count > 0 && found.TryGetValue(TextOf(entry), out var lists)
                    ? entry with
                    {
                        Xattrs = lists,
                    }
                    : entry;
        }
    }

    /// <summary>The lists of an entry; none if the account cannot run commands.</summary>
    /// <exception cref="StoreException">The command did not finish.</exception>
    public async Task<Xattrs> ReadAsync(TreePath path, CancellationToken cancellation)
    {
        var directory = path.IsRoot ? path : path.Parent;
        Task<Dictionary<string, Xattrs>>? lists;
        lock (_gate)
        {
            if (_known.Count > KeptDirectories)
                _known.Clear();
            if (!_known.TryGetValue(directory, out lists) || lists.IsFaulted || lists.IsCanceled)
                lists = _known[directory] = AskAsync(
                    directory,
                    Reading("find . -maxdepth 1 ! -type l -print0"),
                    cancellation
                );
        }
        return (await lists).GetValueOrDefault(
            path.IsRoot ? "." : $"./{Encoding.Latin1.GetString(path.Name)}",
            Xattrs.None
        );
    }

    /// <inheritdoc cref="IMetadataStore.ExamineAsync"/>
    public async Task<List<Entry>> ExamineAsync(IReadOnlyList<Entry> directories, CancellationToken cancellation)
    {
        var examined = new List<Entry>();
        foreach (var chunk in directories.Chunk(NamesAtOnce))
        {
            var lists = await FindAsync(chunk, "", cancellation);
            var born = await shell.RunAsync(TreePath.Root, $"{NamesOf(chunk)} | xargs -0 stat -c %W", cancellation);
            // A directory may be gone, and not every stat and file system knows the time.
            var times = born.Where(line => line.Length > 0).Select(ParseSeconds).ToList();
            foreach (var (i, entry) in chunk.Index())
            {
                var time = times.Count == chunk.Length ? times[i] : 0;
                examined.Add(entry with { Xattrs = lists.GetValueOrDefault(TextOf(entry)), Btime = time });
            }
        }
        return examined;

        static long ParseSeconds(string text) =>
            long.TryParse(text, CultureInfo.InvariantCulture, out var seconds) ? seconds * 1_000_000_000 : 0;
    }

    /// <inheritdoc cref="IMetadataStore.SetAclsAsync"/>
    public async Task<List<Entry>> WriteAsync(IReadOnlyList<Entry> wanted, CancellationToken cancellation)
    {
        var other = WithOtherLists(wanted, await FindAsync(wanted, "", cancellation));
        var commands = other
            .GroupBy(AclText.Of)
            .Select(same => $"{NamesOf(same)} | xargs -0 setfacl -P -k --set {same.Key}; ");
        return WithOtherLists(other, await FindAsync(other, string.Concat(commands), cancellation));
    }

    /// <summary>The lists of the directories above the store, by their names relative to it.</summary>
    /// <exception cref="StoreException">The command did not finish.</exception>
    public Task<Dictionary<string, Xattrs>> ReadAboveAsync(IEnumerable<string> names, CancellationToken cancellation) =>
        AskAsync(TreePath.Root, Reading($"printf '%s\\000' {string.Join(' ', names)}"), cancellation);

    /// <summary>Removes the default list from <c>.holdfast</c>, where copies are created, so that they inherit no access.</summary>
    /// <exception cref="StoreException">The command did not finish.</exception>
    public Task RemoveDefaultAsync(CancellationToken cancellation) =>
        shell.RunAsync(TreePath.Root, "setfacl -RPk .holdfast", cancellation);

    private static string Reading(string names) =>
        $"{names} | if getfacl -snpE . >/dev/null; then xargs -0 getfacl -snpE; else xargs -0 ls -dlnb | grep '^..........+'; fi";

    private byte[] NameOf(Entry entry) =>
        entry.Path.IsRoot
            ? [.. "."u8]
            : [.. "./"u8, .. places.Of(entry.Path).AsSpan(places.Root.Length).TrimStart((byte)'/')];

    private string NamesOf(IEnumerable<Entry> entries) =>
        $"printf '{string.Concat(entries.Select(entry => SftpCommands.Escaped([.. NameOf(entry), 0])))}'";

    private string TextOf(Entry entry) => Encoding.Latin1.GetString(NameOf(entry));

    private List<Entry> WithOtherLists(IReadOnlyList<Entry> wanted, Dictionary<string, Xattrs> found) =>
        [
            .. wanted.Where(entry =>
                found.GetValueOrDefault(TextOf(entry), Xattrs.None) is var there
                && (there.IsAclUnknown || !there.HasSameAcl(entry.Xattrs ?? Xattrs.None))
            ),
        ];

    private async Task<Dictionary<string, Xattrs>> FindAsync(
        IReadOnlyList<Entry> entries,
        string commandsBefore,
        CancellationToken cancellation
    ) =>
        entries.Count == 0
            ? []
            : await AskAsync(TreePath.Root, commandsBefore + Reading(NamesOf(entries)), cancellation);

    private async Task<Dictionary<string, Xattrs>> AskAsync(
        TreePath directory,
        string commands,
        CancellationToken cancellation
    ) => AclText.Parse(await shell.RunAsync(directory, commands, cancellation));
}
