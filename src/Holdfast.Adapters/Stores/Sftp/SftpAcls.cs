using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Reads the access control lists of a source with a command on its server, one directory at a time. SFTP does not show
/// them, and reports their mask as the access of the group.
/// </summary>
internal sealed class SftpAcls(string store, SftpPaths places, SftpStoreOptions options) : IAsyncDisposable
{
    private const int KeptDirectories = 256;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Dictionary<TreePath, Dictionary<string, Xattrs>> _known = [];
    private RemoteShell? _shell;
    private volatile bool _isOutdated;

    /// <summary>Called when entries are listed anew: what is known may be older than they are.</summary>
    public void Forget() => _isOutdated = true;

    /// <summary>The lists of an entry; none if the account cannot run commands.</summary>
    /// <exception cref="StoreException">The command did not finish.</exception>
    public async ValueTask<Xattrs> ReadAsync(TreePath path, CancellationToken cancellation)
    {
        var directory = path.IsRoot ? path : path.Parent;
        await _turn.WaitAsync(cancellation);
        try
        {
            if (_isOutdated || _known.Count > KeptDirectories)
            {
                _isOutdated = false;
                _known.Clear();
            }

            if (!_known.TryGetValue(directory, out var lists))
            {
                lists = _known[directory] = Parse(await AskAsync(directory, cancellation));
            }

            return lists.GetValueOrDefault(
                path.IsRoot ? "." : $"./{Encoding.Latin1.GetString(path.Name)}",
                Xattrs.None
            );
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            var cause = $"its access control list cannot be read: {e.Message}";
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

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _turn.Dispose();
        if (_shell is not null)
        {
            await options.Account.ReturnAsync(_shell);
        }
    }

    /// <summary>The lists in the output of <c>getfacl</c>, or the entries that <c>ls</c> marks with a plus sign.</summary>
    internal static Dictionary<string, Xattrs> Parse(IEnumerable<string> lines)
    {
        const string Head = "# file: ";
        var found = new Dictionary<string, Xattrs>(StringComparer.Ordinal);
        var (name, entries) = ("", new List<string>());
        foreach (var line in lines)
        {
            if (line.StartsWith(Head, StringComparison.Ordinal))
            {
                (name, entries) = (Unescape(line[Head.Length..]), []);
            }
            else if (name.Length > 0 && line.Length == 0)
            {
                (found[name], name) = (ListsOf(entries), "");
            }
            else if (name.Length > 0 && line[0] != '#')
            {
                entries.Add(line);
            }
            else if (
                line.Length > 10
                && line[10] == '+'
                && line.IndexOf(" .", StringComparison.Ordinal) is > 0 and var at
            )
            {
                found[Unescape(line[(at + 1)..])] = Xattrs.Of([], hasAcl: true);
            }
        }

        return found;
    }

    private static Xattrs ListsOf(List<string> entries)
    {
        const string Default = "default:";
        var lists = new Dictionary<string, ImmutableArray<byte>>(StringComparer.Ordinal);
        foreach (var list in entries.ToLookup(entry => entry.StartsWith(Default, StringComparison.Ordinal)))
        {
            var parsed = list.Select(entry => EntryOf(list.Key ? entry[Default.Length..] : entry)).ToList();
            if (parsed.Contains(null))
            {
                return Xattrs.Of([], hasAcl: true);
            }

            if (
                Acl.Encode(parsed.OfType<AccessListEntry>()) is var value
                && (list.Key || value.Length > Acl.MinimalLength)
            )
            {
                lists[list.Key ? Acl.Default : Acl.Access] = [.. value];
            }
        }

        return Xattrs.Of(lists);
    }

    private static AccessListEntry? EntryOf(string text)
    {
        if (text.Split(':') is not [var type, var number, [var read, var write, var enter]])
        {
            return null;
        }

        var isNamed = uint.TryParse(number, CultureInfo.InvariantCulture, out var id);
        var allowed = (AccessKinds)((read == 'r' ? 4 : 0) | (write == 'w' ? 2 : 0) | (enter == 'x' ? 1 : 0));
        AccessSubject? subject = (type, number) switch
        {
            ("user", "") => AccessSubject.Owner,
            ("group", "") => AccessSubject.OwningGroup,
            ("mask", "") => AccessSubject.Mask,
            ("other", "") => AccessSubject.Others,
            ("user", _) when isNamed => AccessSubject.User,
            ("group", _) when isNamed => AccessSubject.Group,
            _ => null,
        };
        return subject is { } known ? new AccessListEntry(known, allowed, isNamed ? (int)id : -1) : null;
    }

    // Both programs write bytes as octal numbers; ls also uses the letters of C.
    private static string Unescape(string text)
    {
        var name = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] != '\\' || i + 1 == text.Length)
            {
                name.Append(text[i]);
            }
            else if (i + 3 < text.Length && !text.AsSpan(i + 1, 3).ContainsAnyExceptInRange('0', '7'))
            {
                name.Append((char)Convert.ToInt32(text.Substring(i + 1, 3), 8));
                i += 3;
            }
            else
            {
                var letter = "abtnvfr".IndexOf(text[++i], StringComparison.Ordinal);
                name.Append(letter < 0 ? text[i] : (char)('\a' + letter));
            }
        }

        return name.ToString();
    }

    private async Task<IReadOnlyList<string>> AskAsync(TreePath directory, CancellationToken cancellation)
    {
        // The name is sent as numbers, so that the shell does not interpret it. The dot keeps a final newline.
        var place = string.Concat(places.Of(directory).Select(one => $"\\{Convert.ToString(one, 8).PadLeft(3, '0')}"));
        const string Each = "find . -maxdepth 1 ! -type l -exec";
        var command =
            $"cd \"$(printf '{place}/.')\" && export LC_ALL=C && if getfacl -snpE . >/dev/null; "
            + $"then {Each} getfacl -snpE {{}} +; else {Each} ls -dlnb {{}} + | grep '^..........+'; fi";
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
