using System.Collections.Concurrent;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Gives restored entries the numbers that the names of their users and groups have on this machine.</summary>
internal sealed class OwnerMap
{
    /// <summary>Code of the finding about a user or group that has another number here, or is unknown.</summary>
    public const string Code = "owner";

    private const string PasswordFile = "etc/passwd";
    private const int FirstLogin = 1000;

    // Numbers below these belong to the accounts of containers.
    private static readonly string[] ContainerDirectories =
    [
        "/var/lib/containerd/",
        "/var/lib/containers/",
        "/var/lib/docker/",
        "/var/lib/incus/",
        "/var/lib/kubelet/",
        "/var/lib/lxc/",
        "/var/lib/lxd/",
        "/var/lib/machines/",
        "/var/lib/rancher/",
        "/var/snap/docker/",
        "/var/snap/lxd/",
    ];

    // The root of a rootless container is its user, and its other accounts have subordinate numbers without names.
    private static readonly string[] RootlessDirectories =
    [
        "/.local/share/containers/",
        "/.local/share/docker/",
        "/.local/share/lxc/",
    ];

    private readonly RecordedNames _recorded;
    private readonly Dictionary<NamedAccount, Match> _here;
    private readonly HashSet<TreePath> _systems = [];
    private readonly ConcurrentDictionary<NamedAccount, bool> _used = new();
    private bool _hasOwnAccounts;
    private bool _replacesAccounts;
    private bool _isAlone;

    private OwnerMap(RecordedNames recorded, Dictionary<NamedAccount, Match> here) =>
        (_recorded, _here) = (recorded, here);

    /// <summary>Compares the recorded names with those of the target; null if all numbers stay.</summary>
    /// <exception cref="RestoreException">The accounts of this machine cannot be looked up.</exception>
    public static async ValueTask<OwnerMap?> OpenAsync(
        RecordedNames recorded,
        SavedTree tree,
        RestoreRequest request,
        IStore to,
        CancellationToken cancellation
    )
    {
        if (request.NumericOwners || !to.Facts.Fidelity.Mode || to.GetCapability<IAccountStore>() is not { } accounts)
            return null;
        if (
            recorded.Top is not null
            && RemovedCopies.Of(request.Path) is { } copy
            && await tree.FindAsync(copy, cancellation) is { } home
        )
        {
            // An account with a home of its own got the number after the user of this one was deleted.
            var (owner, name) = (new AccountId(false, home.Row.Source.Uid), TreePath.Show(copy.Name));
            if (
                recorded.All.FirstOrDefault(one => one.Account == owner) is { Name: { Length: > 0 } other }
                && other != name
                && Ask(() => accounts.IdOf(name, false)) is not null
                && await to.StatAsync(TreePath.From(other), cancellation) is { IsDirectory: true }
            )
                recorded.Forget(other);
            recorded = Ask(() => recorded.NameAfter(home, accounts));
        }
        var here = recorded
            .All.Select(one => (Key: one, Match: Ask(() => Find(one, accounts.IdOf, accounts.NameOf))))
            .Where(one => one.Match != new Match(one.Key.Account.Id, IsKnown: true))
            .ToDictionary();
        // Other programs record no names for access control lists. Their numbers hold if those of the owners do.
        if (
            tree.Parts.All(part => part.Copy.IsOfOtherProgram)
            && !here.Any(one => one.Key.Name.Length > 0 && one.Value is { IsKnown: true } or { Other: not null })
        )
            here = here.Where(one => one.Key.Name.Length > 0 || (request.IsOfBackup && one.Value.Other is not null))
                .ToDictionary(
                    one => one.Key,
                    one =>
                        one.Key.Name.Length > 0
                            ? one.Value
                            : one.Value with
                            {
                                Number = one.Key.Account.Id,
                                IsKnown = true,
                            }
                );
        if (here.Count == 0)
            return null;
        var map = new OwnerMap(recorded, here);
        map._hasOwnAccounts = await map.FindSystemsAsync(tree, request, to, cancellation);
        return map;
    }

    /// <summary>The source with the accounts of the machine is restored first: the others get its numbers.</summary>
    public static int RankOf(string? directory) =>
        directory switch
        {
            "/etc" => 0,
            "/" => 1,
            _ => 2,
        };

    /// <summary>The entry of a state with the numbers of this machine.</summary>
    public async ValueTask<Entry> ApplyAsync(Entry entry, SavedEntry saved, CancellationToken cancellation)
    {
        var names = await _recorded.FindAsync(
            saved,
            RecordedSource.In(entry.Uid, entry.Gid, entry.Xattrs),
            cancellation
        );
        names.RemoveAll(one => !_here.ContainsKey(one));
        if (names.Count > 0 && IsIn(RootlessDirectories, entry.Path))
            names.RemoveAll(one => one.Name.Length == 0 && !one.IsUnknownSpare);
        if (names.Count == 0 || KeepsNumbers(entry.Path))
            return entry;
        foreach (var one in names)
            _used[one] = true;
        var attributes = entry.Xattrs;
        foreach (var (name, list) in (attributes ?? Xattrs.None).Values.Where(one => Acl.IsName(one.Key)))
            attributes = attributes! with
            {
                Values = attributes.Values.SetItem(name, [.. Apply(list.AsSpan(), Number)]),
            };
        return entry with { Uid = Number(false, entry.Uid), Gid = Number(true, entry.Gid), Xattrs = attributes };

        int Number(bool isGroup, int id) =>
            names.Find(one => one.Account == new AccountId(isGroup, id)) is { } named ? _here[named].Number : id;
    }

    /// <summary>Tells of each user and group of the restored entries that has another number here, or none.</summary>
    public IEnumerable<Finding> Findings(TreePath path) =>
        _hasOwnAccounts
            ?
            [
                new Finding(
                    Code,
                    Severity.Info,
                    path,
                    $"owners keep their numbers, which are those of the restored /{PasswordFile}, and not of this machine"
                ),
                .. Renumbered(path),
            ]
            : _used
                .Keys.OrderBy(one => (one.Account.IsGroup, one.Account.Id))
                .ThenBy(one => one.Name, StringComparer.Ordinal)
                .Select(one => Describe(one, path));

    private IEnumerable<Finding> Renumbered(TreePath path)
    {
        var names = _here
            .Where(one => one.Value.IsKnown && one.Key.Name.Length > 0)
            .Select(one => one.Key.Name)
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        if (_replacesAccounts && _isAlone && names.Count > 0)
            yield return new Finding(
                Code,
                Severity.Warning,
                path,
                $"these accounts now have other numbers, so their files on this machine have other owners: {string.Join(", ", names)}",
                "repeat earlier restores with --force, and change the owners of other files"
            );
        // Such as the account that the installer has made. No restore corrects the owners of its files.
        var displaced = _here
            .Where(one => one is { Key.Account: { IsGroup: false, Id: >= FirstLogin }, Value.Other: not null })
            .Where(one => one.Key.Name.Length > 0 || !one.Value.IsKnown)
            .Select(one => $"{one.Value.Other} (now {(one.Key.Name.Length > 0 ? one.Key.Name : one.Key.Account.Id)})")
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        if (_replacesAccounts && displaced.Count > 0)
            yield return new Finding(
                Code,
                Severity.Warning,
                path,
                $"users of this machine have lost their numbers, and with them their files: {string.Join(", ", displaced)}",
                "remove those files or change their owner, beginning with the home directories"
            );
    }

    /// <summary>
    /// Finds the number of a recorded account on this machine. If it is unknown, and another account has its number, it
    /// gets a spare one: the other account must not get its files.
    /// </summary>
    public static Match Find(NamedAccount named, Func<string, bool, int?> idOf, Func<int, bool, string?> nameOf)
    {
        var (isGroup, id, hasName) = (named.Account.IsGroup, named.Account.Id, named.Name.Length > 0);
        if (hasName && idOf(named.Name, isGroup) is { } number && (number == id || !named.IsFormer))
            return new Match(number, IsKnown: true, number == id ? null : nameOf(id, isGroup));
        // Not every backup has the names of subordinate numbers.
        if (nameOf(id, isGroup) is not { } other || (!hasName && AccountId.IsSubordinate(other)))
            return new Match(id, IsKnown: !hasName && !named.IsUnknownSpare);
        // A low number without a name is that of a service in a container, which needs it.
        var isKept = id == 0 || (!hasName && (uint)id < FirstLogin);
        return new Match(isKept ? id : named.SpareNumber, IsKnown: false, other);
    }

    private static T Ask<T>(Func<T> lookUp)
    {
        try
        {
            return lookUp();
        }
        catch (IOException e)
        {
            throw new RestoreException($"{e.Message}; try again, or keep the recorded numbers with --numeric-owners");
        }
    }

    private Finding Describe(NamedAccount named, TreePath path)
    {
        var account = named.Account;
        var (kind, id) = (account.IsGroup ? "group" : "user", (uint)account.Id);
        var who = $"{kind} {named.Name}";
        var (number, isKnown, other) = _here[named];
        if (isKnown && named.Name.Length == 0)
        {
            var message =
                $"restic records no names in access control lists, so {kind} {id} is kept, which is {other} here";
            return new Finding(
                Code,
                Severity.Info,
                path,
                message,
                $"if that was another {kind}, correct those entries"
            );
        }
        if (isKnown)
        {
            var message = $"{who} had the number {id}, and is restored as {(uint)number}";
            return new Finding(Code, Severity.Info, path, message, "--numeric-owners keeps the numbers");
        }

        if (named.IsUnknownSpare && other is null)
            return new Finding(
                Code,
                Severity.Warning,
                path,
                $"the number {id} stands for a {kind} that was missing at an earlier restore; this backup lacks its name",
                "repeat that restore from its own backup with --force, or give those files to another owner"
            );
        if (named.IsFormer)
            return new Finding(
                Code,
                other is null ? Severity.Info : Severity.Warning,
                path,
                $"{who} had the number {id}, which no longer is that account's, and is restored as {(uint)number}",
                $"if a {kind} of this machine is the same one, change the owner of those files"
                    + (other is null ? "" : $"; if that is {other}, repeat with --numeric-owners --force")
            );
        var (unknown, advice) =
            named.Name.Length > 0
                ? (
                    $"{who} does not exist here, and is restored as {(uint)number}",
                    (
                        AccountId.IsSubordinate(named.Name) ? $"give its user a range in /etc/sub{kind[0]}id,"
                        : number == account.Id ? $"create the {kind} with this number; or with another,"
                        : $"create the {kind},"
                    )
                        + " and repeat this command with --force"
                        + (other is null ? "" : $", or if it was renamed to {other}, with --numeric-owners --force")
                        + "; that also sets back files that were edited meanwhile"
                )
                : (
                    $"a {kind} without a name is restored as {(uint)number}",
                    "give those files to another owner, or keep the number with --numeric-owners"
                );
        var taken = number == account.Id ? $"which is {kind} {other}" : $"because {id} is {kind} {other}";
        return other is null
            ? new Finding(Code, Severity.Info, path, unknown, advice)
            : new Finding(Code, Severity.Warning, path, $"{unknown}, {taken}", advice);
    }

    /// <summary>An ACL with other numbers. Two accounts can have one number here, which then gets only what both had.</summary>
    public static byte[] Apply(ReadOnlySpan<byte> list, Func<bool, int, int> number) =>
        Acl.Encode(
            FilePermissions
                .ParseAccessList(list)
                .Select(entry =>
                    entry.Subject is AccessSubject.User or AccessSubject.Group
                        ? entry with
                        {
                            Id = number(entry.Subject == AccessSubject.Group, entry.Id),
                        }
                        : entry
                )
                .GroupBy(entry => (entry.Subject, entry.Id))
                .Select(same => same.Aggregate((left, right) => left with { Allowed = left.Allowed & right.Allowed }))
        );

    private bool KeepsNumbers(TreePath path) =>
        _hasOwnAccounts
        || _systems.Contains(TreePath.Root)
        || path.AndAbove().Any(_systems.Contains)
        || IsIn(ContainerDirectories, path);

    private bool IsIn(string[] directories, TreePath path) =>
        _recorded.Absolute(path) is var absolute
        && directories.Any(directory => absolute.Contains(directory, StringComparison.Ordinal));

    /// <summary>Finds the directories in and above what is restored that have accounts of their own.</summary>
    /// <returns>Whether the accounts of the machine itself are restored too.</returns>
    private async ValueTask<bool> FindSystemsAsync(
        SavedTree tree,
        RestoreRequest request,
        IStore to,
        CancellationToken cancellation
    )
    {
        var above = request.Path.AndAbove().Append(TreePath.Root).Select(path => path.Child("etc"u8).Child("passwd"u8));
        var scope = Scope.Of([new ScopeItem(request.Path, true), .. above.Select(path => new ScopeItem(path, false))]);
        await foreach (var path in tree.ReadAsync(scope, cancellation).Select(saved => saved.Row.Path))
        {
            if (!path.Name.SequenceEqual("passwd"u8))
                continue;
            if (_recorded.Absolute(path) == $"/{PasswordFile}")
            {
                if (await IsRestoredAsync(path, request, to, cancellation))
                    return true;
            }
            else if (
                path.Parent.Name.SequenceEqual("etc"u8) && await IsSystemAsync(tree, path.Parent.Parent, cancellation)
            )
            {
                _systems.Add(path.Parent.Parent);
            }
        }

        return false;
    }

    // A home or a share with a copy of /etc is none, and no user can make one.
    private static async ValueTask<bool> IsSystemAsync(SavedTree tree, TreePath top, CancellationToken cancellation) =>
        await tree.FindAsync(top, cancellation) is null or { Row.Source.Uid: 0 }
        && await tree.FindAsync(top.Child("etc"u8), cancellation) is { Row.Source.Uid: 0 }
        && (
            await tree.FindAsync(top.Child("usr"u8), cancellation)
            ?? await tree.FindAsync(top.Child("bin"u8), cancellation)
        )
            is not null;

    private async ValueTask<bool> IsRestoredAsync(
        TreePath path,
        RestoreRequest request,
        IStore to,
        CancellationToken cancellation
    )
    {
        if (path != request.Path && !path.IsBelow(request.Path))
            return false;
        var name = request.Outside(path);
        if (request.Chosen is { } chosen && !name.AndAbove().Any(chosen.Contains))
            return false;
        // A copy of /etc beside other folders is no system. The file of the running one stays, unless it is overwritten.
        if ($"{to.Facts.Location.TrimEnd('/')}/{name}" != $"/{PasswordFile}")
            return _recorded.LocationOf(path) == "/";
        // A restore of all sources gives the others the new numbers.
        (_replacesAccounts, _isAlone) = (request.Force, !request.IsOfAllSources || _recorded.Paths.Count > 0);
        return request.Force || await to.StatAsync(name, cancellation) is null;
    }

    /// <summary>What a recorded account is on this machine.</summary>
    /// <param name="Number">The number that its entries get.</param>
    /// <param name="IsKnown">Whether this machine has the same name for that number, or also none.</param>
    /// <param name="Other">The other account that has the recorded number here; null for none.</param>
    internal readonly record struct Match(int Number, bool IsKnown, string? Other = null);
}
