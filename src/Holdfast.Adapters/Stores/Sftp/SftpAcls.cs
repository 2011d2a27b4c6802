using System.Runtime.CompilerServices;
using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Reads and sets access control lists with commands on the server. SFTP does not show them, and reports their mask as
/// the access of the group.
/// </summary>
internal sealed class SftpAcls(string store, SftpPaths places, SftpStoreOptions options, Action noteHidden)
    : IAsyncDisposable
{
    private const int KeptDirectories = 256;
    private const int NamesAtOnce = 4000;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Dictionary<TreePath, Dictionary<string, Xattrs>> _known = [];
    private RemoteShell? _shell;
    private volatile bool _isOutdated;

    /// <summary>Adds their lists to the listed entries that have any. A new list changes nothing that SFTP shows.</summary>
    /// <exception cref="StoreException">The command did not finish.</exception>
    public async IAsyncEnumerable<Entry> AddToAsync(
        IAsyncEnumerable<Entry> listing,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        _isOutdated = true;
        await foreach (var chunk in listing.Chunk(NamesAtOnce).WithCancellation(cancellation))
        {
            var found = await InTurnAsync(
                TreePath.Root,
                () => FindAsync([.. chunk.Where(entry => entry.Kind != EntryKind.Symlink)], "", cancellation),
                cancellation
            );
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
    public Task<Xattrs> ReadAsync(TreePath path, CancellationToken cancellation) =>
        InTurnAsync(
            path,
            async () =>
            {
                var directory = path.IsRoot ? path : path.Parent;
                if (_isOutdated || _known.Count > KeptDirectories)
                {
                    _isOutdated = false;
                    _known.Clear();
                }

                if (!_known.TryGetValue(directory, out var lists))
                {
                    const string Names = "find . -maxdepth 1 ! -type l -print0";
                    lists = _known[directory] = AclText.Parse(await AskAsync(directory, Reading(Names), cancellation));
                }

                return lists.GetValueOrDefault(
                    path.IsRoot ? "." : $"./{Encoding.Latin1.GetString(path.Name)}",
                    Xattrs.None
                );
            },
            cancellation
        );

    /// <inheritdoc cref="IMetadataStore.SetAclsAsync"/>
    public Task<List<Entry>> WriteAsync(IReadOnlyList<Entry> wanted, CancellationToken cancellation) =>
        InTurnAsync(
            TreePath.Root,
            async () =>
            {
                var other = WithOtherLists(wanted, await FindAsync(wanted, "", cancellation));
                var commands = other
                    .GroupBy(AclText.Of)
                    .Select(same => $"{NamesOf(same)} | xargs -0 setfacl -P -k --set {same.Key}; ");
                return WithOtherLists(other, await FindAsync(other, string.Concat(commands), cancellation));
            },
            cancellation
        );

    /// <summary>The lists of the directories above the store, by their names relative to it.</summary>
    /// <exception cref="StoreException">The command did not finish.</exception>
    public Task<Dictionary<string, Xattrs>> ReadAboveAsync(IEnumerable<string> names, CancellationToken cancellation) =>
        InTurnAsync(
            TreePath.Root,
            async () =>
                AclText.Parse(
                    await AskAsync(TreePath.Root, Reading($"printf '%s\\000' {string.Join(' ', names)}"), cancellation)
                ),
            cancellation
        );

    /// <summary>Removes the default list of a store that has no files yet, so that its copies inherit no access.</summary>
    /// <exception cref="StoreException">The command did not finish.</exception>
    public Task RemoveDefaultAsync(CancellationToken cancellation) =>
        InTurnAsync(
            TreePath.Root,
            () => AskAsync(TreePath.Root, "[ \"$(ls -A)\" = .holdfast ] && setfacl -RPk .", cancellation),
            cancellation
        );

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _turn.Dispose();
        if (_shell is not null)
        {
            await options.Account.ReturnAsync(_shell);
        }
    }

    // Other bytes are sent as numbers, so that neither the shell nor printf interprets them.
    private static string Escaped(byte[] name)
    {
        var text = new StringBuilder();
        foreach (var one in name)
        {
            if (char.IsAsciiLetterOrDigit((char)one) || "/._-"u8.Contains(one))
                text.Append((char)one);
            else
                text.Append('\\').Append(Convert.ToString(one, 8).PadLeft(3, '0'));
        }
        return text.ToString();
    }

    private static string Reading(string names) =>
        $"{names} | if getfacl -snpE . >/dev/null; then xargs -0 getfacl -snpE; else xargs -0 ls -dlnb | grep '^..........+'; fi";

    private byte[] NameOf(Entry entry) =>
        entry.Path.IsRoot
            ? [.. "."u8]
            : [.. "./"u8, .. places.Of(entry.Path).AsSpan(places.Root.Length).TrimStart((byte)'/')];

    private string NamesOf(IEnumerable<Entry> entries) =>
        $"printf '{string.Concat(entries.Select(entry => Escaped([.. NameOf(entry), 0])))}'";

    private string TextOf(Entry entry) => Encoding.Latin1.GetString(NameOf(entry));

    private List<Entry> WithOtherLists(IReadOnlyList<Entry> wanted, Dictionary<string, Xattrs> found) =>
        [
            .. wanted.Where(entry =>
                found.GetValueOrDefault(TextOf(entry), Xattrs.None) is var there
                && (there.IsAclUnknown || !there.HasSameAcl(entry.Xattrs ?? Xattrs.None))
            ),
        ];

    private async Task<T> InTurnAsync<T>(TreePath path, Func<Task<T>> work, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            return await work();
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            var cause = $"the command for access control lists failed: {e.Message}";
            throw new StoreException(store, path, StoreFault.Transient, cause, e)
            {
                Advice = "if the server allows no commands, set 'commands: off'",
            };
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<Dictionary<string, Xattrs>> FindAsync(
        IReadOnlyList<Entry> entries,
        string commandsBefore,
        CancellationToken cancellation
    ) =>
        entries.Count == 0
            ? []
            : AclText.Parse(await AskAsync(TreePath.Root, commandsBefore + Reading(NamesOf(entries)), cancellation));

    private async Task<IReadOnlyList<string>> AskAsync(
        TreePath directory,
        string commands,
        CancellationToken cancellation
    )
    {
        // The dot keeps a final newline of the name.
        var command = $"cd \"$(printf '{Escaped(places.Of(directory))}/.')\" || exit; export LC_ALL=C; {commands}";
        if (_shell is { IsReusable: true })
        {
            try
            {
                return await _shell.RunAsync(command, cancellation);
            }
            catch (IOException)
            {
                // The connection was lost while it was not used.
            }
        }

        if (Interlocked.Exchange(ref _shell, null) is { } broken)
        {
            await broken.DisposeAsync();
        }

        _shell = await options.Account.TakeAsync(StartAsync, cancellation);
        if (!_shell.RunsCommands)
            noteHidden();
        return await _shell.RunAsync(command, cancellation);
    }

    private async Task<RemoteShell> StartAsync(CancellationToken cancellation)
    {
        var shell = await RemoteShell.StartAsync(options.Command!, options.Time, cancellation);
        if (!shell.RunsCommands)
        {
            options.Note?.Invoke("the account cannot run commands, so access control lists on the server are not seen");
        }

        return shell;
    }
}
