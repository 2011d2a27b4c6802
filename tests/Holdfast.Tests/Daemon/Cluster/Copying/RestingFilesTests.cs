using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster.Copying;

public sealed class RestingFilesTests
{
    private readonly TestTime _time = new();
    private readonly RestingFiles _resting;
    private readonly List<long> _rewritten = [];
    private Entry? _file;
    private int _looks;

    public RestingFilesTests() => _resting = new RestingFiles(_time);

    [Fact]
    public async Task A_file_is_rewritten_when_it_rests_and_then_the_copy_is_left_alone()
    {
        for (var size = 100; size < 160; size++)
            await PassAsync(minutes: 1, changedTo: size);
        Assert.Empty(_rewritten);

        await PassAsync(minutes: 20);
        var looks = _looks;
        await PassAsync(minutes: 600);

        Assert.Equal([159], _rewritten);
        Assert.Equal(looks, _looks);
    }

    [Fact]
    public async Task A_file_that_rests_after_each_small_change_costs_at_most_twice_its_size()
    {
        for (var size = 100; size <= 500; size += 10)
            await PassAsync(minutes: 60, changedTo: size);

        Assert.Equal([100, 200, 400], _rewritten);

        await PassAsync(minutes: 1, isOriginGone: true);
        Assert.Equal([100, 200, 400, 500], _rewritten);
        Assert.False(_resting.IsLookDue(isOriginGone: true));
    }

    private async Task PassAsync(int minutes, long? changedTo = null, bool isOriginGone = false)
    {
        if (changedTo is { } size)
        {
            _file = new Entry
            {
                Path = TreePath.From("a.db"),
                Kind = EntryKind.File,
                Size = size,
                Mtime = size,
            };
            _resting.Replaced();
        }
        for (var minute = 0; minute < minutes; minute++)
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            if (!_resting.IsLookDue(isOriginGone))
                continue;
            _looks++;
            await _resting.LookAsync(_file is null ? [] : [_file], isOriginGone, Rewrite);
        }
    }

    private Task Rewrite(List<Entry> due)
    {
        _rewritten.AddRange(due.Select(file => file.Size));
        _file = null;
        return Task.CompletedTask;
    }
}
