using System.Globalization;
using Holdfast.Adapters.Files;
using Holdfast.Contracts.Api;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Monitoring;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Finds the directories of limited accounts, and creates such accounts for the users of a machine.</summary>
internal sealed class LimitedAccounts(Services services)
{
    private const int PasswordLength = 20;

    private readonly StorePaths _paths = new(services.Config, services.Paths);

    /// <summary>Reads directories as people name them.</summary>
    /// <param name="directories">Each STORE:PATH or a path of this machine; null or none for no change.</param>
    /// <param name="owner">USER or USER:GROUP as whom the account acts there; null for the owner of each directory.</param>
    /// <param name="workingDirectory">Where relative paths begin; null if there is no such place.</param>
    /// <exception cref="JobException">One cannot be given to an account.</exception>
    public IReadOnlyList<AllowedDirectory>? Find(
        IReadOnlyList<string>? directories,
        string? owner,
        string? workingDirectory = null
    )
    {
        if (directories is null or [])
            return owner is null ? null : throw new JobException("an owner requires directories");
        if (directories.Any(text => text is null || text.Contains('\0', StringComparison.Ordinal)))
            throw new JobException("a directory must be a path such as STORE:PATH");
        var found = directories.Select(text => Find(_paths.Find(text, workingDirectory, null), owner));
        return [.. found.DistinctBy(one => (one.Store, one.Path))];
    }

    /// <summary>An account with the space that its directories take.</summary>
    public async Task<UserRow> DescribeAsync(UserRecord user, CancellationToken cancellation) =>
        AccountStore.Of(user) with
        {
            UsedBytes =
                user.Directories.Count == 0
                    ? null
                    : await QuotaMonitor.UsedAsync(services.State, _paths, user, cancellation),
        };

    /// <summary>All accounts by name.</summary>
    public async Task<IReadOnlyList<UserRow>> ListAsync(CancellationToken cancellation) =>
        await (await services.State.Access.UsersAsync(cancellation))
            .ToAsyncEnumerable()
            .Select(async (user, token) => await DescribeAsync(user, token))
            .ToListAsync(cancellation);

    /// <summary>Creates an account with a random password for each home directory that has none.</summary>
    /// <exception cref="JobException">The homes cannot be listed.</exception>
    public async Task<IReadOnlyList<ImportedUserRow>> ImportAsync(
        UserImport import,
        string? workingDirectory,
        CancellationToken cancellation
    )
    {
        var known = await services.State.Access.UsersAsync(cancellation);
        var rows = new List<ImportedUserRow>();
        var homes = await FindHomesAsync(import.Directory, workingDirectory, cancellation);
        foreach (var same in homes.GroupBy(home => home.Users is [var only] ? only : null))
        {
            var (name, places) = (same.Key, same.Select(home => home.Where).ToList());
            if (name is null)
            {
                rows.AddRange(same.Select(home => Row("", [home.Where]) with { Problem = Doubt(home.Users) }));
                continue;
            }
            if (known.Any(user => user.Name == name))
                continue;
            try
            {
                var email = AccountStore.IsAddress(name) ? name : null;
                var limits = new AccountLimits([.. places.Select(where => Find(where, null))], import.Quota, email);
                if (UserNames.Problem(name) is { } problem)
                    throw new JobException(problem);
                var password = import.DryRun ? null : Secrets.New()[..PasswordLength];
                if (password is not null)
                    await services.Accounts.AddAsync(name, Roles.Word(Role.Limited), password, limits, cancellation);
                rows.Add(Row(name, places) with { Password = password });
            }
            catch (JobException e)
            {
                rows.Add(Row(name, places) with { Problem = e.Message });
            }
        }
        return rows;

        static ImportedUserRow Row(string name, IEnumerable<StorePath> places) =>
            new() { Name = name, Directories = [.. places.Select(where => $"{where.Store}:{where.Path}")] };

        static string Doubt(IReadOnlyList<string> users) =>
            users.Count == 0 ? "no user has this directory" : $"several users have it: {string.Join(", ", users)}";
    }

    // The sources of environments tell whose a directory is. Without them, it is named after its user.
    private async Task<List<(StorePath Where, IReadOnlyList<string> Users)>> FindHomesAsync(
        string? directory,
        string? workingDirectory,
        CancellationToken cancellation
    )
    {
        var config = services.Config;
        StorePath? above = directory is null ? null : _paths.Find(directory, workingDirectory, null);
        var isOfPlatform = config.Jobs.Any(job =>
            job.Kind == JobKind.Orphans && (above is null || above == new StorePath(job.Store!, TreePath.Root))
        );
        if (isOfPlatform)
        {
            var found = await services.EnvironmentReader.ReadAsync(isDeep: false, cancellation);
            if (found.Sources.FirstOrDefault(source => !source.Complete) is { } failed)
                throw new JobException($"the users of {failed.Name} are not known: {failed.Message}");
            return
            [
                .. found
                    .Directories.Where(home => home.PathB64 is null && (above is null || home.Store == above?.Store))
                    .Select(home => (new StorePath(home.Store, TreePath.From(home.Path)), home.Users))
                    .Where(home => IsHome(home.Item1.Path)),
            ];
        }
        if (above is not { } where)
            throw new JobException(
                "no job of kind orphans tells where the homes are; name their directory, such as /home"
            );
        return
        [
            .. Examine(where)
                .Below.Where(IsHome)
                .OrderBy(path => path.ToString(), StringComparer.Ordinal)
                .Select(path => (where with { Path = path }, (IReadOnlyList<string>)[TreePath.Show(path.Name)])),
        ];

        static bool IsHome(TreePath path) => path.Name[0] != (byte)'.' && !path.Name.SequenceEqual("lost+found"u8);
    }

    private AllowedDirectory Find(StorePath named, string? owner)
    {
        var saved = _paths.InOuterStores(named).Prepend(named).Where(one => IsSaved(one.Store)).Take(1).ToList();
        if (saved is not [var where])
            throw new JobException(
                $"no job copies {named.Store}:{named.Path}; name a directory in the source of a backup"
            );
        var (uid, gid) = owner is null ? OwnerOf(where) : ParseOwner(owner);
        return uid != 0
            ? new AllowedDirectory(where.Store, where.Path, uid, gid)
            : throw new JobException(
                $"a limited account cannot act as root in {where.Store}:{where.Path}; name another owner with --as"
            );
    }

    private bool IsSaved(string store) =>
        services.Config.Jobs.Any(job => job.KindInfo.Effect == JobEffect.CopiesFiles && job.Sources.Contains(store));

    private (Entry Directory, List<TreePath> Below) Examine(StorePath where)
    {
        if (services.Config.FindStore(where.Store) is not { Path: { } path } store)
            throw new JobException($"{where.Store} is not on this machine; name the directory and its owner with --as");
        try
        {
            return UserTree.Examine(path, store.Mounts, where.Path);
        }
        catch (IOException e)
        {
            throw new JobException($"{where.Store}:{where.Path} cannot be opened as a directory: {e.Message}");
        }
    }

    // The owner need not be in the group of the directory. With the setgid bit, its files get that group anyway.
    private (int Uid, int Gid) OwnerOf(StorePath where)
    {
        var (directory, accounts) = (Examine(where).Directory, services.SystemAccounts);
        var own = accounts.UserName(directory.Uid) is { } name ? accounts.GroupOfUser(name) : null;
        return (directory.Uid, (directory.Mode & Modes.O2000) != 0 ? directory.Gid : own ?? directory.Gid);
    }

    private (int Uid, int Gid) ParseOwner(string text)
    {
        var (parts, accounts) = (text.Split(':', 2), services.SystemAccounts);
        var uid = Number(parts[0]) ?? accounts.UserId(parts[0]) ?? throw new JobException($"unknown user '{parts[0]}'");
        var gid = parts is [_, var group]
            ? Number(group) ?? accounts.GroupId(group)
            : accounts.GroupOfUser(accounts.UserName(uid) ?? "");
        return (
            uid,
            gid ?? throw new JobException($"the group of '{text}' is not known; write the owner as USER:GROUP")
        );

        static int? Number(string word) =>
            int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}
