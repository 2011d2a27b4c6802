using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Recording;

/// <summary>Looks up the names of the users and groups in a source, and finds out what became of the recorded ones.</summary>
/// <param name="state">The records.</param>
/// <param name="pair">The pair of stores.</param>
/// <param name="source">The source.</param>
/// <param name="accounts">The accounts of its machine.</param>
internal sealed class AccountNames(IStateDb state, SyncPair pair, IStore source, IAccountStore accounts)
{
    // The names below this number stand for services, and not for persons.
    private const uint FirstLogin = 1000;
    private readonly HashSet<AccountId> _seen = [];
    private readonly HashSet<AccountId> _asked = [];
    private bool? _isSuccessor;

    /// <summary>Whether an account was seen that is not looked up yet.</summary>
    public bool HasNew => !_seen.IsSubsetOf(_asked);

    /// <summary>Notes the accounts of an entry.</summary>
    public void See(int uid, int gid, Xattrs? attributes)
    {
        if (attributes is { ContainsAcl: true })
            _seen.UnionWith(RecordedSource.In(uid, gid, attributes));
        _seen.Add(new AccountId(false, uid));
        _seen.Add(new AccountId(true, gid));
    }

    /// <summary>
    /// Adds the names of the accounts that were seen. A number keeps its last name when the account is deleted, or the
    /// name service is away. One that never had any gets an empty name, so that full runs look it up again.
    /// </summary>
    /// <param name="known">What is recorded.</param>
    /// <param name="isFull">Whether all recorded names are looked up again.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<RecordedSource> LookUpAsync(
        RecordedSource known,
        bool isFull,
        CancellationToken cancellation
    )
    {
        _isSuccessor ??= await state.Catalogs.FindAsync(pair, cancellation) is { IsUnconfirmed: true };
        var (names, former) = (known.Names.ToBuilder(), known.Former.ToBuilder());
        var (inherited, reused) = (known.Inherited.ToBuilder(), known.Reused.ToBuilder());
        var holders = known.Names.ToLookup(one => (one.Key.IsGroup, Name: (string?)one.Value), one => one.Key);
        List<AccountId> wanted = [.. isFull ? _seen.Concat(names.Keys) : _seen];
        for (var i = 0; i < wanted.Count; i++)
        {
            var account = wanted[i];
            var earlier = names[account] = names.GetValueOrDefault(account, "");
            try
            {
                if (!_asked.Add(account))
                    continue;
                var name = accounts.NameOf(account.Id, account.IsGroup);
                names[account] = name ?? earlier;
                if (name == inherited.GetValueOrDefault(account, ""))
                    inherited.Remove(account);
                if (name == reused.GetValueOrDefault(account, ""))
                    reused.Remove(account);
                if (name != earlier)
                    wanted.AddRange(holders[(account.IsGroup, name)]);
                if (earlier.Length > 0 && earlier != name)
                    await FollowAsync(account, earlier);
                if (name is not null)
                    former.Remove(account);
            }
            catch (IOException)
            {
                // The files are saved all the same. Without a name, a restore gives them their number.
            }
        }

        return known with
        {
            Names = names.ToImmutable(),
            Former = former.ToImmutable(),
            Inherited = inherited.ToImmutable(),
            Reused = reused.ToImmutable(),
        };

        // This tells an account that got another number from one that was renamed or deleted.
        async ValueTask FollowAsync(AccountId account, string name)
        {
            var isNews = !former.ContainsKey(account) && inherited.GetValueOrDefault(account) != name;
            if (isNews)
                (_isSuccessor == true ? inherited : former)[account] = name;
            if (accounts.IdOf(name, account.IsGroup) is not { } id)
                return;
            wanted.Add(account with { Id = id });
            if (
                isNews
                && _isSuccessor == false
                && (uint)account.Id >= FirstLogin
                // The files can get the new number before the account does.
                && known.Names.GetValueOrDefault(account with { Id = id }) != ""
                && !await HasGivenFilesAsync(account, id, cancellation)
            )
                reused[account] = name;
        }
    }

    // An account takes its files along to a new number. Its namesake begins with new ones.
    private async ValueTask<bool> HasGivenFilesAsync(AccountId account, int id, CancellationToken cancellation)
    {
        await foreach (var row in state.Baselines.ReadAsync(pair, Scope.All, cancellation))
        {
            if (
                row.GoneAt == 0
                && OwnerOf(row.Source) == account.Id
                && await source.LookAsync(row.Path, cancellation) is { } now
                && OwnerOf(Stamp.Of(now)) == id
                && IsSame(row, now)
            )
                return true;
        }
        return false;

        int OwnerOf(Stamp stamp) => account.IsGroup ? stamp.Gid : stamp.Uid;
    }

    // All new homes get copies of the same hidden files.
    private static bool IsSame(BaselineEntry row, Entry now) =>
        (now.Btime != 0 && (row.Source.Inode, row.Btime) == (now.Inode, now.Btime))
        || (now.IsFile && row.Source.Mtime == now.Mtime && !row.Path.IsHidden);
}
