using System.Globalization;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Legacy.Hosts;

/// <summary>The share of a disk in percent at which copies stop, to which they are moved away, and what they leave free.</summary>
internal sealed record HostThresholds(double MaxFull, double TargetFull, double MinFree);

/// <summary>
/// Finds settings of a <c>distributed_hosts.yaml</c> that contradict each other. The old programs each believed another one of the two;
/// here one is chosen for all. Where data could be lost, it is the one that leads to more copies.
/// </summary>
internal sealed class HostContradictions(HostsFile file)
{
    private const double Distance = 10;
    private const string Settings = "sync_routing";
    private readonly List<ImportedLine> _found = [];
    private string _subject = Settings;

    /// <summary>All of them, in the order of their first lines.</summary>
    public IReadOnlyList<ImportedLine> Find()
    {
        _ = Thresholds();
        foreach (var (name, storage) in file.Storage) About(name, () => Storage(name, storage));
        foreach (var item in file.Routing["priority_hosts"].Items) if (item.Text is { } name && file.Find(name) is { } host) About(name, () => First(item, host));
        foreach (var item in file.Top["p2p_voters"].Items) if (item.Text is { } name && file.Find(name) is { } host) About(name, () => Voter(item, host));
        foreach (var host in file.Hosts) About(host.Name, () => Host(host));
        Addresses();
        return [.. _found.OrderBy(line => line.Line).ThenBy(line => line.OtherLine)];
    }

    private void About(string subject, Action find)
    {
        _subject = subject;
        find();
        _subject = Settings;
    }

    /// <summary>The thresholds that apply; null for those that are not set.</summary>
    public HostThresholds? Thresholds()
    {
        var (max, target, free) = (file.Routing["max_disk_usage_percent"], file.Routing["target_disk_usage_percent"], file.Routing["min_free_disk_percent"]);
        if (Share(max) is null && Share(target) is null && Share(free) is null) return null;
        var maxFull = Share(max) ?? Math.Max(90, Share(target) ?? 0);
        var targetFull = Share(target) ?? Math.Max(0, maxFull - Distance);
        var minFree = Share(free) ?? Math.Min(5, 100 - maxFull);
        if (targetFull >= maxFull)
        {
            var lower = Math.Max(0, maxFull - Distance);
            if (max.Line > 0 && target.Line > 0)
                Report(max, target, $"line {max.Line} starts the clean-up of disks at {Percent(maxFull)}, line {target.Line} ends it at {Percent(targetFull)}", $"target-full is {Percent(lower)}, because otherwise nothing would be freed");
            targetFull = lower;
        }
        if (minFree > 100 - maxFull)
        {
            if (max.Line > 0 && free.Line > 0)
                Report(max, free, $"line {max.Line} lets disks fill to {Percent(maxFull)}, line {free.Line} keeps {Percent(minFree)} free", $"min-free is {Percent(100 - maxFull)}, because copies that stop too early put data at risk");
            minFree = 100 - maxFull;
        }
        return new HostThresholds(maxFull, targetFull, minFree);
    }

    /// <summary>A share in percent as the configuration writes it.</summary>
    public static string Percent(double value) => value.ToString("0.##", CultureInfo.InvariantCulture) + "%";

    private static double? Share(ForeignValue value) => value.Number is { } number and >= 0 and <= 100 ? number : null;

    private void Storage(string name, ForeignValue storage)
    {
        var shown = Shorten.Text(name);
        foreach (var data in HostData.All)
        {
            if (storage.Table[data.Receive].Switch == false || !file.Excluded.TryGetValue(name, out var excluded) || HostsFile.Receives(excluded, data)) continue;
            Report(excluded, storage, $"line {excluded.Line} excludes {shown} from {Words(data)}{Detail(excluded.Table[data.Receive])}, line {storage.Line} sends it {Words(data)}{Detail(storage.Table[data.Receive])}",
                "it holds copies of them, because a superfluous copy can be deleted and a missing one not be made up for");
        }
        if (file.Unsynced.TryGetValue(name, out var unsynced))
            Report(storage, unsynced, $"line {storage.Line} stores data on {shown}, line {unsynced.Line} excludes it from all syncs", "it holds copies, because it was given a disk for them");
        if (file.Find(name) is not { } host) return;
        if (host.Settings["skip_sync_receive"] is { Switch: true } skips)
            Report(storage, skips, $"line {storage.Line} stores data on {shown}, line {skips.Line} says that it takes none", "it holds no copies, because the host's own setting is the more specific one");
        if (host.Presence != HostPresence.Ready) Report(storage, StateOf(host), $"line {storage.Line} stores data on {shown}, line {StateOf(host).Line} says that it is {StateWord(host)}", "it holds no copies until it is back, because nothing could be copied to it");
        Places(storage, host);
    }

    // The same data in two places: one program wrote where another did not look.
    private void Places(ForeignValue storage, ClusterHost host)
    {
        var disk = ClusterHost.Absolute(storage.Table["path"].Text, host.DefaultHome);
        if (disk is not null && host.ExternalDisk is { } other && ClusterHost.Absolute(other, host.DefaultHome) is { } external && external != disk)
            Report(storage.Table["path"], host.Settings["external_storage_path"], $"line {storage.Table["path"].Line} names {Shorten.Text(disk)} as the disk of {Shorten.Text(host.Name)}, line {host.Settings["external_storage_path"].Line} {Shorten.Text(external)}",
                "copies go to the first, because it was chosen for the data of all hosts");
        foreach (var data in HostData.All)
        {
            var (below, own) = (storage.Table["subdirs"].Table[data.Short], host.Settings["storage_paths"].Table[data.Setting]);
            if (disk is null || below.Text is null || ClusterHost.Absolute($"{disk}/{below.Text}", "") is not { } left || ClusterHost.Absolute(own.Text, host.DefaultHome) is not { } right || left == right) continue;
            Report(below, own, $"line {below.Line} has {Words(data)} in {Shorten.Text(left)}, line {own.Line} in {Shorten.Text(right)}",
                $"store '{data.Share}' is {Shorten.Text(right)}, {(left.StartsWith(right + "/", StringComparison.Ordinal) ? "because it contains the other" : "because the host itself uses it; add a store if there is data in the other")}");
        }
    }

    private void First(ForeignValue item, ClusterHost host)
    {
        var begin = $"line {item.Line} sends data to {Shorten.Text(host.Name)} first";
        if (host.Presence != HostPresence.Ready) Report(item, StateOf(host), $"{begin}, line {StateOf(host).Line} says that it is {StateWord(host)}", "it holds no copies until it is back, because nothing could be copied to it");
        else if (host.Settings["skip_sync_receive"] is { Switch: true } skips) Report(item, skips, $"{begin}, line {skips.Line} says that it takes none", "it holds no copies, because the host's own setting is the more specific one");
        else if (file.Storage.ContainsKey(host.Name)) return;
        else if (file.Unsynced.TryGetValue(host.Name, out var unsynced)) Report(item, unsynced, $"{begin}, line {unsynced.Line} excludes it from all syncs", "it holds no copies, because somebody excluded it by name");
        else if (file.Excluded.TryGetValue(host.Name, out var excluded) && !HostData.All.All(data => HostsFile.Receives(excluded, data)))
            Report(item, excluded, $"{begin}, line {excluded.Line} excludes it", $"it holds copies of {string.Join(" and ", HostData.All.Where(data => HostsFile.Receives(excluded, data)).Select(Words).DefaultIfEmpty("nothing"))} only, because somebody excluded it by name");
    }

    private void Voter(ForeignValue item, ClusterHost host)
    {
        const string Unneeded = "nothing depends on it any more, because coordinators do not vote";
        var begin = $"line {item.Line} lets {Shorten.Text(host.Name)} vote";
        if (file.Excluded.TryGetValue(host.Name, out var excluded) && !file.Storage.ContainsKey(host.Name))
            Report(excluded, item, $"line {excluded.Line} excludes {Shorten.Text(host.Name)} from data, line {item.Line} lets it vote", $"this was allowed; {Unneeded}", isNotice: true);
        if (host.Presence != HostPresence.Ready) Report(item, StateOf(host), $"{begin}, line {StateOf(host).Line} says that it is {StateWord(host)}", Unneeded, isHarmless: true);
        else if (host.Barrier is { Line: > 0 } barrier) Report(item, barrier, $"{begin}, line {barrier.Line} says that no other host can connect to it", Unneeded, isHarmless: true);
    }

    private void Host(ClusterHost host)
    {
        var name = Shorten.Text(host.Name);
        if (host is { GoneWord: { } word, Presence: HostPresence.Ready })
        {
            var (status, note) = (host.Settings["status"], host.Settings["note"]);
            Report(status.Line > 0 ? status : new ForeignValue(null, host.Line), note, $"line {(status.Line > 0 ? status.Line : host.Line)} says that {name} is ready, line {note.Line} notes that it is {word}",
                "it is included, because the status decides; correct the status if the machine no longer exists",
                isHarmless: true);
        }
        if (host.InstanceId is { Line: > 0 } id && host.Settings["is_ephemeral"] is var ephemeral && ephemeral.Switch != true)
        {
            var first = ephemeral.Line > 0 ? ephemeral : new ForeignValue(null, host.Line);
            Report(first, id, $"line {first.Line} {(ephemeral.Line > 0 ? $"says that {name} is not ephemeral" : $"begins {name}, of which nothing says that it is ephemeral")}, line {id.Line} has the id of a rented instance",
                "its data is treated as ephemeral and copied first, because such instances vanish", isHarmless: host.Presence != HostPresence.Ready);
        }
        if (host.OldUser is { } old && host.Settings["ssh_user"] is { Text: { } user } setting && user != old)
            Report(host.Settings["ssh_host"], setting, $"line {host.Settings["ssh_host"].Line} signs in to {name} as {Shorten.Text(old)}, line {setting.Line} as {Shorten.Text(user)}", $"user {Shorten.Text(user)}, because ssh_user is the newer setting");
    }

    // One machine under two names would count as two places.
    private void Addresses()
    {
        foreach (var group in file.Hosts.Where(host => host is { Presence: HostPresence.Ready, IsLoopback: false } && host.Settings["ssh_proxy"].Text is null).GroupBy(host => (host.Address, host.Port)))
        {
            foreach (var other in group.Skip(1))
            {
                var first = group.First();
                _subject = first.Name;
                Report(new ForeignValue(null, first.Line), new ForeignValue(null, other.Line), $"line {first.Line} and line {other.Line} give {Shorten.Text(first.Name)} and {Shorten.Text(other.Name)} the same address",
                    "both are imported, because either address can be the outdated one; remove the wrong host, or its data is copied twice");
            }
        }
    }

    private static ForeignValue StateOf(ClusterHost host) => host.Settings["status"];

    private static string StateWord(ClusterHost host) => host.Status.Replace('_', ' ');

    private static string Words(HostData data) => data.Share == "training" ? "training sets" : data.Share;

    private static string Detail(ForeignValue value) => value.Line > 0 ? string.Create(CultureInfo.InvariantCulture, $" (line {value.Line})") : "";

    private void Report(ForeignValue one, ForeignValue other, string text, string taken, bool isNotice = false, bool isHarmless = false) =>
        _found.Add(new ImportedLine(Math.Min(one.Line, other.Line), text, taken, !isNotice) { OtherLine = Math.Max(one.Line, other.Line), Subject = _subject, IsHarmless = isNotice || isHarmless });
}
