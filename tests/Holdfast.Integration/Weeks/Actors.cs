using System.Globalization;
using Holdfast.Contracts.Commands;

namespace Holdfast.Integration.Weeks;

/// <summary>Someone or something that acts from time to time.</summary>
internal abstract class Actor
{
    /// <summary>When it acts next.</summary>
    public DateTimeOffset Next { get; protected set; }

    /// <summary>Acts, and plans its next action.</summary>
    /// <returns>What it did.</returns>
    public virtual Task<string> ActAsync(DateTimeOffset now) => Task.FromResult(Act(now));

    /// <summary>The same, for those who only change files.</summary>
    protected virtual string Act(DateTimeOffset now) => throw new NotSupportedException();
}

/// <summary>Writes documents during working hours.</summary>
internal sealed class Author : Actor
{
    private const int Begin = 8, End = 18, MaxMinutes = 40, Folders = 4;
    private static readonly int[] Modes = [0b110_100_100, 0b110_110_000, 0b110_000_000];
    private readonly World _world;
    private readonly Random _chance;
    private readonly int _uid;
    private int _written;

    public Author(World world, int uid, Random chance, DateTimeOffset start)
    {
        (_world, _uid, _chance) = (world, uid, chance);
        Next = Later(start);
    }

    protected override string Act(DateTimeOffset now)
    {
        Next = Later(now);
        var own = _world.Files.Where(path => path.StartsWith($"user-{_uid}/", StringComparison.Ordinal)).ToArray();
        if (own.Length == 0 || _chance.Next(3) == 0)
        {
            var path = string.Create(CultureInfo.InvariantCulture, $"user-{_uid}/folder-{_chance.Next(Folders)}/document-{++_written}");
            _world.Save(path, new SavedFile(Text(), Modes[_chance.Next(Modes.Length)], _uid, _uid));
            return $"user {_uid} writes {path}";
        }
        var known = own[_chance.Next(own.Length)];
        if (_chance.Next(3) == 0) _world.Edit(known, Text());
        else _world.Save(known, _world.At(known, now)! with { Content = Text() });
        return $"user {_uid} changes {known}";
    }

    private string Text() => string.Concat(Enumerable.Range(0, _chance.Next(1, 30)).Select(_ => _chance.Next().ToString(CultureInfo.InvariantCulture)));

    private DateTimeOffset Later(DateTimeOffset now)
    {
        var next = now + (TimeSpan.FromMinutes(MaxMinutes) * _chance.NextDouble()) + TimeSpan.FromSeconds(1);
        var isWork = next.Hour is >= Begin and < End && next.DayOfWeek is not (DayOfWeek.Saturday or DayOfWeek.Sunday);
        return isWork ? next : Later(next);
    }
}

/// <summary>Renames files and folders, and now and then deletes a folder by mistake.</summary>
internal sealed class Organizer : Actor
{
    private const int MaxHours = 16;
    private readonly World _world;
    private readonly Random _chance;
    private int _renamed;

    public Organizer(World world, Random chance, DateTimeOffset start)
    {
        (_world, _chance) = (world, chance);
        Next = Later(start);
    }

    protected override string Act(DateTimeOffset now)
    {
        Next = Later(now);
        var files = _world.Files.Where(path => path.StartsWith("user-", StringComparison.Ordinal)).ToArray();
        if (files.Length == 0) return "nothing to tidy up";
        var path = files[_chance.Next(files.Length)];
        var folder = path[..(path.LastIndexOf('/') + 1)];
        if (_chance.Next(4) == 0)
        {
            var name = string.Create(CultureInfo.InvariantCulture, $"{folder[..^1]}-{++_renamed}");
            _world.RenameFolder(folder[..^1], name);
            return $"{folder} is renamed to {name}/";
        }
        if (_chance.Next(3) > 0)
        {
            var name = string.Create(CultureInfo.InvariantCulture, $"{folder}renamed-{++_renamed}");
            _world.Rename(path, name);
            return $"{path} is renamed to {name}";
        }
        _world.Delete(files.Where(file => file.StartsWith(folder, StringComparison.Ordinal)));
        return $"{folder} is emptied";
    }

    private DateTimeOffset Later(DateTimeOffset now) => now + (TimeSpan.FromHours(MaxHours) * _chance.NextDouble()) + TimeSpan.FromSeconds(1);
}

/// <summary>A service that writes a log, which is renamed every day, and pages of a database.</summary>
internal sealed class Service : Actor
{
    private const string Log = "service/access.log", Database = "service/database";
    private const int Pages = 40, PageSize = 100;
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(29), Burst = TimeSpan.FromMilliseconds(700);
    private readonly World _world;
    private readonly Random _chance;
    private int _burst;

    public Service(World world, Random chance, DateTimeOffset start)
    {
        // A file that changes at the moment at which it was copied looks the same.
        (_world, _chance, Next) = (world, chance, start + Burst);
        _world.Save(Log, new SavedFile("started\n", 0b110_100_000, 33, 4));
        _world.Save(Database, new SavedFile(new string('0', Pages * PageSize), 0b110_000_000, 26, 26));
    }

    protected override string Act(DateTimeOffset now)
    {
        // Some of what it does takes longer than the scheduler waits for a pause.
        if (_burst == 0 && _chance.Next(10) == 0) _burst = 12;
        Next = now + (_burst > 0 && --_burst > 0 ? Burst : Pause);
        if (_chance.Next(2) == 0) return Store(now);
        var log = _world.At(Log, now)!;
        var name = string.Create(CultureInfo.InvariantCulture, $"{Log}.{now.AddDays(-1):yyyy-MM-dd}");
        if (!_world.Paths.Contains(name))
        {
            _world.Rename(Log, name);
            _world.Save(Log, log with { Content = "" });
            return $"{Log} is renamed to {name}";
        }
        _world.Edit(Log, string.Create(CultureInfo.InvariantCulture, $"{log.Content}{now:O} request {_chance.Next()}\n"));
        return $"{Log} grows";
    }

    private string Store(DateTimeOffset now)
    {
        var pages = _world.At(Database, now)!.Content.ToCharArray();
        pages.AsSpan(_chance.Next(Pages) * PageSize, PageSize).Fill((char)('a' + _chance.Next(26)));
        _world.Edit(Database, new string(pages));
        return $"a page of {Database} is written";
    }
}

/// <summary>Lets things go wrong on a disk, one after the other.</summary>
internal sealed class Misfortune : Actor
{
    private const int MaxHours = 12;
    private readonly World _world;
    private readonly SimulatedDisk _disk;
    private readonly Random _chance;
    private readonly IReadOnlyList<Trouble> _troubles;

    public Misfortune(World world, SimulatedDisk disk, IReadOnlyList<Trouble> troubles, Random chance, DateTimeOffset start)
    {
        (_world, _disk, _troubles, _chance) = (world, disk, troubles, chance);
        Next = Later(start);
    }

    protected override string Act(DateTimeOffset now)
    {
        Next = Later(now);
        if (_disk.Trouble is { } over)
        {
            _disk.End();
            return $"{_disk.Name} is all right again: {over.Name} is over";
        }
        var (trouble, files) = (_troubles[_chance.Next(_troubles.Count)], _world.Files);
        var file = files[_chance.Next(files.Count)];
        _disk.Begin(trouble, file);
        return $"{_disk.Name} has trouble: {trouble.Name} {trouble.Part(file)}";
    }

    private DateTimeOffset Later(DateTimeOffset now) => now + (TimeSpan.FromHours(MaxHours) * _chance.NextDouble()) + TimeSpan.FromMinutes(1);
}

/// <summary>Restarts the daemon now and then. It is stopped, or killed in the middle of a run, and off for minutes or hours.</summary>
internal sealed class Operator : Actor
{
    private const int MaxHours = 20, MaxCalls = 300, MaxMinutes = 200;
    private readonly SimulatedWeek _week;
    private readonly Random _chance;

    public Operator(SimulatedWeek week, Random chance, DateTimeOffset start)
    {
        (_week, _chance) = (week, chance);
        Next = start + Up();
    }

    public override async Task<string> ActAsync(DateTimeOffset now)
    {
        if (_week.IsEnding)
        {
            Next = now + Up();
            await _week.RestartAsync();
            return "the daemon is started";
        }
        Next = now + (TimeSpan.FromMinutes(MaxMinutes) * _chance.NextDouble()) + TimeSpan.FromSeconds(1);
        if (_chance.Next(3) == 0)
        {
            await _week.StopAsync();
            return "the daemon is stopped";
        }
        var calls = _chance.Next(MaxCalls);
        _week.KillAfter(calls);
        return $"the daemon will be killed after {calls} calls";
    }

    private TimeSpan Up() => (TimeSpan.FromHours(MaxHours) * _chance.NextDouble()) + TimeSpan.FromMinutes(1);
}

/// <summary>Answers the questions of guards: a deletion was intended, or the files are put back.</summary>
internal sealed class Administrator : Actor
{
    private const int MaxHours = 12;
    private readonly SimulatedWeek _week;
    private readonly Random _chance;

    public Administrator(SimulatedWeek week, Random chance, DateTimeOffset start)
    {
        (_week, _chance) = (week, chance);
        Next = Later(start);
    }

    public override async Task<string> ActAsync(DateTimeOffset now)
    {
        Next = Later(now);
        var isIntended = _chance.Next(2) == 0;
        var canAnswer = !_week.IsEnding && _week.Source.Trouble is null && _week.Destinations.All(disk => disk.IsSettled && disk.Away is null);
        if (!canAnswer || await _week.Daemon.FindQuestionAsync() is not { } run) return "there is no question that can be answered";
        if (isIntended) return $"{run} is approved: {await _week.Daemon.AskAsync(CommandNames.Approve, [run])}";
        _week.World.Undelete();
        return "the deleted files are put back";
    }

    private DateTimeOffset Later(DateTimeOffset now) => now + (TimeSpan.FromHours(MaxHours) * _chance.NextDouble()) + TimeSpan.FromMinutes(1);
}

/// <summary>Takes a disk away for hours or days, and brings it or another one back.</summary>
internal sealed class Courier : Actor
{
    private const int MaxHours = 30, Disks = 2;
    private readonly SimulatedWeek _week;
    private readonly SimulatedDisk _disk;
    private readonly Random _chance;
    private int _known = 1;

    public Courier(SimulatedWeek week, SimulatedDisk disk, Random chance, DateTimeOffset start)
    {
        (_week, _disk, _chance) = (week, disk, chance);
        Next = Later(start);
    }

    public override async Task<string> ActAsync(DateTimeOffset now)
    {
        Next = Later(now);
        if (_disk.Away is null)
        {
            _disk.Disconnect(_week.Source);
            return $"{_disk.Disk.Name} is disconnected";
        }
        // Without a daemon, nobody could accept another disk.
        var number = _chance.Next(_week.IsEnding ? _known : Math.Min(_known + 1, Disks));
        var isNew = _disk.Connect(number);
        if (!isNew) return $"{_disk.Disk.Name} is connected";
        _known++;
        return $"{_disk.Disk.Name} is connected for the first time: {await _week.Daemon.AskAsync(CommandNames.Stores, ["forget", _disk.Name])}";
    }

    private DateTimeOffset Later(DateTimeOffset now) => now + (TimeSpan.FromHours(MaxHours) * _chance.NextDouble()) + TimeSpan.FromMinutes(2);
}

/// <summary>Sends large files over a slow connection: they grow for minutes, and get their final name at the end.</summary>
internal sealed class Uploader : Actor
{
    private const int Pieces = 12, MaxHours = 20;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(25);
    private readonly World _world;
    private readonly Random _chance;
    private int _uploads, _left;

    public Uploader(World world, Random chance, DateTimeOffset start)
    {
        (_world, _chance) = (world, chance);
        Next = Later(start);
    }

    protected override string Act(DateTimeOffset now)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"uploads/recording-{_uploads}");
        if (_left == 0)
        {
            path = string.Create(CultureInfo.InvariantCulture, $"uploads/recording-{++_uploads}");
            (_left, Next) = (Pieces, now + Pause);
            _world.Save(path + ".part", new SavedFile(Piece(), 0b110_000_000, 1001, 1001));
            return $"the upload of {path} begins";
        }
        if (--_left > 0)
        {
            Next = now + Pause;
            _world.Edit(path + ".part", _world.At(path + ".part", now)!.Content + Piece());
            return $"{path} grows";
        }
        Next = Later(now);
        _world.Rename(path + ".part", path);
        return $"{path} is complete";
    }

    private string Piece() => string.Concat(Enumerable.Range(0, 200).Select(_ => _chance.Next().ToString(CultureInfo.InvariantCulture)));

    private DateTimeOffset Later(DateTimeOffset now) => now + (TimeSpan.FromHours(MaxHours) * _chance.NextDouble()) + TimeSpan.FromMinutes(1);
}
