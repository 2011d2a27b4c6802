using System.Text.Json.Nodes;
using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Tells users whose directories are larger than their quota, and keeps a finding open for each.</summary>
internal sealed class QuotaMonitor(
    HoldfastConfig config,
    IStateDb state,
    StorePaths paths,
    Func<ChannelConfig, CancellationToken, ValueTask<INotifier>> open,
    TimeProvider time
)
{
    /// <summary>Code of the finding.</summary>
    public const string Exceeded = "quota-exceeded";

    private const int LargestNamed = 5;
    private static readonly TimeSpan Every = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RemindAfter = TimeSpan.FromDays(7);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromHours(1);

    private readonly Dictionary<string, (DateTimeOffset Time, string Cause)> _failures = new(StringComparer.Ordinal);
    private List<Finding>? _reported;

    /// <summary>The bytes in the directories of an account, as the last runs recorded them.</summary>
    public static async Task<long> UsedAsync(
        IStateDb state,
        StorePaths paths,
        UserRecord user,
        CancellationToken cancellation
    )
    {
        var bytes = 0L;
        foreach (var where in Outermost(paths, user))
        {
            var usage = await SpaceUsage.OpenAsync(state, where.Store, cancellation);
            bytes += (await usage.SizeAsync(where.Path, cancellation)).Bytes;
        }
        return bytes;
    }

    /// <summary>Checks every minute until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        PeriodicTask.RunAsync(Every, time, () => CheckAsync(cancellation), cancellation);

    /// <summary>Checks once.</summary>
    public async Task CheckAsync(CancellationToken cancellation)
    {
        var (findings, now) = (new List<Finding>(), time.GetUtcNow());
        foreach (var user in await state.Access.UsersAsync(cancellation))
        {
            if (user.Quota is not { } quota)
                continue;
            var used = await UsedAsync(state, paths, user, cancellation);
            if (used <= quota)
                continue;
            var problem = now - user.Notified < RemindAfter ? null : await NotifyAsync(user, used, cancellation);
            findings.Add(
                new Finding(
                    Exceeded,
                    Severity.Warning,
                    TreePath.From(user.Name),
                    $"account {user.Name} uses more than its quota of {HumanFormat.Bytes(quota)}; "
                        + (problem is null ? $"mail was sent to {user.Email}" : $"no mail was sent: {problem}"),
                    $"'holdfast du' shows what is large; to allow it, run: holdfast user set {user.Name} --quota SIZE"
                )
                {
                    Store = FindingOwners.NoStore,
                    Subject = user.Name,
                }
            );
        }
        if (_reported?.SequenceEqual(findings) == true)
            return;
        await state.Findings.ReplaceAsync(
            FindingOwners.Accounts,
            FindingOwners.NoStore,
            Scope.All,
            findings,
            now,
            cancellation
        );
        _reported = findings;
    }

    private static IEnumerable<StorePath> Outermost(StorePaths paths, UserRecord user) =>
        user
            .Directories.Where(one =>
                !user.Directories.Any(other => other.Store == one.Store && one.Path.IsBelow(other.Path))
            )
            .Select(one => paths.AsSaved(new StorePath(one.Store, one.Path)));

    // Returns why no mail was sent; null if it was.
    private async Task<string?> NotifyAsync(UserRecord user, long used, CancellationToken cancellation)
    {
        var channels = config.Notifications.Channels;
        if (user.Email is not { } address)
            return "the account has no address";
        if (channels.FirstOrDefault(one => one.Kind is ChannelKind.Email or ChannelKind.Sendmail) is not { } channel)
            return "no channel for mail is configured";
        var now = time.GetUtcNow();
        if (_failures.TryGetValue(user.Name, out var failure) && now - failure.Time < RetryAfter)
            return failure.Cause;
        try
        {
            using var notifier = await open(channel with { To = [address] }, cancellation);
            await notifier.SendAsync(await WriteAsync(user, used, cancellation), cancellation);
        }
        catch (Exception e) when (e is NotifyException or SecretException)
        {
            _failures[user.Name] = (now, e.Message);
            return e.Message;
        }
        await state.Access.NotifiedAsync(user.Name, now, cancellation);
        return null;
    }

    private async Task<Notice> WriteAsync(UserRecord user, long used, CancellationToken cancellation)
    {
        var entries = new List<KeyValuePair<TreePath, DirectorySize>>();
        foreach (var where in Outermost(paths, user))
        {
            var usage = await SpaceUsage.OpenAsync(state, where.Store, cancellation);
            entries.AddRange(await usage.SubdirectoriesAsync(where.Path, cancellation));
            entries.AddRange(await usage.LargestFilesAsync(where.Path, LargestNamed, cancellation));
        }
        var largest = entries
            .OrderByDescending(entry => entry.Value.Bytes)
            .Take(LargestNamed)
            .Select(entry => $"{HumanFormat.Bytes(entry.Value.Bytes), 10}  {entry.Key}\n");
        var (size, quota, now) = (HumanFormat.Bytes(used), HumanFormat.Bytes(user.Quota!.Value), time.GetUtcNow());
        return new Notice
        {
            Id = $"quota-{user.Name.Replace('@', '-')}-{now.ToUnixTimeSeconds()}",
            Time = now,
            Severity = Severity.Warning,
            Subject = $"Your files on {Environment.MachineName} take {size}; your quota is {quota}",
            Text =
                $"Your files take {size}, which is more than your quota of {quota}. These are the largest:\n\n"
                + string.Concat(largest)
                + "\nNothing is blocked or deleted. Please delete what you no longer need, or ask for a larger quota.\n",
            Json = new JsonObject
            {
                ["account"] = user.Name,
                ["used_bytes"] = used,
                ["quota"] = user.Quota,
            }.ToJsonString(),
        };
    }
}
