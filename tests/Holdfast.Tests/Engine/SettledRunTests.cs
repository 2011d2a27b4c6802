using System.IO.MemoryMappedFiles;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;
using Holdfast.TestKit.Stores;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Engine;

/// <summary>What a destination cannot take over is told, and does not come again at each run.</summary>
public sealed class SettledRunTests
{
    private const long Second = 1_000_000_000;
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Errno.ENOSPC)]
    [InlineData(Errno.E2BIG)]
    [InlineData(Errno.ERANGE)]
    [InlineData(Errno.EDQUOT)]
    [InlineData(Errno.EOPNOTSUPP)]
    [InlineData(Errno.EPERM)]
    public async Task An_attribute_that_the_destination_cannot_hold_is_left_out_and_told(int error)
    {
        await using var lab = new EngineFixture(local: true);
        var calls = new InterposedCalls { Before = name => name == nameof(ISystemCalls.SetXattr) ? -error : null };
        await using var destination = await BuildWithAttributeAsync(lab, calls);

        Assert.Equal((RunState.Succeeded, null), await RunAsync(lab, destination));
        Assert.NotNull(await destination.StatAsync(TreePath.From("photo"), Cancellation));
        var finding = Assert.Single(await lab.State.Findings.OpenAsync("mirror", 10, Cancellation)).Finding;
        Assert.Equal(("xattr", "photo"), (finding.Code, finding.Path.ToString()));
        Assert.Contains("user.resource (5 bytes)", finding.Message, StringComparison.Ordinal);

        await RunAsync(lab, destination);
        Assert.Empty(await lab.OperationsAsync(await LastRunAsync(lab, destination)));
    }

    [Fact]
    public async Task A_disk_that_is_full_when_an_attribute_is_set_ends_the_run()
    {
        await using var lab = new EngineFixture(local: true);
        var calls = new InterposedCalls();
        await using var destination = await BuildWithAttributeAsync(lab, calls);
        // What the file system tells of its room cannot be had either, so nothing speaks against what it said.
        calls.Before = name => name == nameof(ISystemCalls.SetXattr) ? -Errno.ENOSPC : name == nameof(ISystemCalls.FStatFs) ? -Errno.EIO : null;

        var write = new WriteRequest { Wanted = (await Photo(lab)) with { Mode = Modes.O644 } };
        var failure = await Assert.ThrowsAsync<StoreException>(async () => await destination.StageAsync(write, Cancellation));
        Assert.Equal(StoreFault.Full, failure.Fault);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_database_with_a_log_on_a_server_has_no_version_number_that_shows_a_write(bool hasLog)
    {
        const long now = 1_800_000_000 * Second;
        var read = new Entry { Path = TreePath.From("f"), Kind = EntryKind.File, Size = 1, Mtime = now - Second, Inode = 7 };
        var operation = new Operation { Kind = OperationKind.Create, Path = read.Path, Source = read with { IsSizeUnknown = hasLog }, Reason = "new" };
        var outcome = new Outcome(operation, OutcomeKind.Done, Written: read) { SourceRead = read };

        Assert.Equal(hasLog, Assert.Single(BaselineUpdates.Of(outcome, now, now / Second)).Entry!.IsRacy);
    }

    [Theory]
    [InlineData(0, 0, true)]
    [InlineData(-10, 0, true)]
    [InlineData(86_400, -10, false)]
    [InlineData(0, -10, false)]
    [InlineData(86_400, null, false)]
    [InlineData(0, null, true)]
    [InlineData(-1, null, true)] // times in whole seconds
    [InlineData(-10, null, false)]
    [InlineData(0, 1, true)]
    [InlineData(0, 86_400, false)]
    public void Only_a_file_written_just_now_is_looked_at_again(int modified, int? changed, bool isRacy)
    {
        const long now = 1_800_000_000 * Second;
        var file = new Entry { Path = TreePath.From("f"), Kind = EntryKind.File, Size = 1, Mtime = now + modified * Second, Ctime = changed is { } seconds ? now + seconds * Second : 0 };
        var operation = new Operation { Kind = OperationKind.Create, Path = file.Path, Source = file, Reason = "new" };

        var row = Assert.Single(BaselineUpdates.Of(new Outcome(operation, OutcomeKind.Done, Written: file), now, now / Second)).Entry;

        Assert.Equal(isRacy, row!.IsRacy);
    }

    [Theory]
    [InlineData(1 << 20, -10, 0, true)] // one call that is still writing, or a mapped page
    [InlineData(1 << 20, 600, 700, true)] // written and read while the run went on
    [InlineData(1 << 20, -300, 0, false)]
    [InlineData(1 << 20, -86_400, 0, false)] // copied with its date
    [InlineData(1 << 20, 86_400, 0, false)]
    [InlineData(100, -10, 0, false)]
    public void A_larger_file_that_may_still_be_written_is_looked_at_again(int size, int modified, int recorded, bool isRacy)
    {
        const long began = 1_800_000_000;
        var file = new Entry { Path = TreePath.From("f"), Kind = EntryKind.File, Size = size, Mtime = (began + modified) * Second, Ctime = (began - 1) * Second + 1 };
        var operation = new Operation { Kind = OperationKind.Create, Path = file.Path, Source = file, Reason = "new" };

        var row = Assert.Single(BaselineUpdates.Of(new Outcome(operation, OutcomeKind.Done, Written: file), (began + recorded) * Second, began)).Entry;

        Assert.Equal(isRacy, row!.IsRacy);
    }

    [Fact]
    public async Task What_changes_in_memory_without_a_new_time_arrives_with_the_next_run()
    {
        await using var lab = new EngineFixture(local: true);
        lab.Time.SetClock(DateTimeOffset.UtcNow);
        var path = Path.Combine(lab.Source.Facts.Location, "samples.dat");
        await File.WriteAllBytesAsync(path, new byte[100_000], Cancellation);
        using var mapped = MemoryMappedFile.CreateFromFile(path, FileMode.Open);
        using var view = mapped.CreateViewAccessor();
        view.Write(50_000, (byte)1);
        await lab.RunAsync();

        view.Write(50_000, (byte)2);
        await lab.RunAsync();

        Assert.Equal(2, (await File.ReadAllBytesAsync(Path.Combine(lab.Destination.Facts.Location, "samples.dat"), Cancellation))[50_000]);
    }

    [Theory]
    [InlineData(Writer.None, 60, StatFsType.Ext, 0)]
    [InlineData(Writer.Open, 60, StatFsType.Ext, 1)]
    [InlineData(Writer.Mapped, 60, StatFsType.Ext, 1)]
    [InlineData(Writer.None, 0, StatFsType.Ext, 1)] // another change may get the same time
    [InlineData(Writer.None, 60, StatFsType.Tmpfs, 1)] // mapped memory gets no new time there
    public async Task A_new_file_is_read_again_only_if_it_may_have_changed_under_its_time(Writer writer, int age, long fileSystem, int readings)
    {
        var calls = new ReadingCalls(fileSystem);
        await using var lab = new EngineFixture(local: true);
        var path = Path.Combine(lab.Source.Facts.Location, "samples.dat");
        await File.WriteAllBytesAsync(path, new byte[100_000], Cancellation);
        var written = new DateTimeOffset(File.GetLastWriteTimeUtc(path));
        lab.Time.SetClock(written.AddSeconds(age));
        await using var source = LocalStore.Open("source", lab.Source.Facts.Location, new LocalStoreOptions { Calls = calls, Time = lab.Time });
        using var open = writer == Writer.None ? null : MemoryMappedFile.CreateFromFile(path, FileMode.Open);
        using var view = writer == Writer.Mapped ? open!.CreateViewAccessor() : null;
        await lab.Engine.RunAsync(lab.Request() with { Source = source }, Cancellation);
        calls.Readings = 0;

        await lab.Engine.RunAsync(lab.Request() with { Source = source }, Cancellation);

        Assert.Equal(readings, calls.Readings);
    }

    [Fact]
    public async Task A_directory_in_which_other_peoples_files_remain_is_given_up_once()
    {
        await using var lab = new EngineFixture();
        var rules = new MirrorRules { Extraneous = ExtraneousRule.Delete };
        var filters = new FilterSet([FilterRule.Parse("- *.raw", "test")]);
        await lab.BuildAsync(lab.Source, "q/keep = k\nq/p/f = 1");
        await RunAsync(lab, lab.Destination, rules, filters);
        await lab.Destination.WriteAsync(new WriteRequest { Wanted = new Entry { Path = TreePath.From("q/p/theirs.raw"), Kind = EntryKind.File } }, Cancellation);
        foreach (var name in new[] { "q/p/f", "q/p" }) await lab.Source.DeleteAsync((await lab.Source.StatAsync(TreePath.From(name), Cancellation))!, Cancellation);

        var run = await LastRunAsync(lab, lab.Destination, rules, filters);
        Assert.Contains("RemoveDirectory:q/p=Skipped", await lab.OperationsAsync(run));
        Assert.Empty(await lab.OperationsAsync(await LastRunAsync(lab, lab.Destination, rules, filters)));
        Assert.NotNull(await lab.Destination.StatAsync(TreePath.From("q/p/theirs.raw"), Cancellation));
    }

    [Fact]
    public async Task A_directory_from_which_a_file_could_not_be_removed_goes_with_it_later()
    {
        await using var lab = new EngineFixture();
        var rules = new MirrorRules { Extraneous = ExtraneousRule.Delete };
        await lab.BuildAsync(lab.Source, "q/keep = k\nq/p/f = 1");
        await RunAsync(lab, lab.Destination, rules);
        foreach (var name in new[] { "q/p/f", "q/p" }) await lab.Source.DeleteAsync((await lab.Source.StatAsync(TreePath.From(name), Cancellation))!, Cancellation);
        await using var faulty = new FaultyStore(lab.Destination, new Faults().Fail(StoreCall.Discard, path: TreePath.From("q/p/f")));

        Assert.Equal(RunState.Partial, (await RunAsync(lab, faulty, rules)).State);
        Assert.Equal(RunState.Succeeded, (await RunAsync(lab, faulty, rules)).State);
        Assert.Null(await lab.Destination.StatAsync(TreePath.From("q/p"), Cancellation));
    }

    public enum Writer
    {
        None,
        Open,
        Mapped,
    }

    private static class StatFsType
    {
        public const long Ext = StatFs.Ext;
        public const long Tmpfs = 0x01021994;
    }

    /// <summary>Counts how often a file is read from its start, on a file system that seems to be of some type.</summary>
    private sealed class ReadingCalls(long fileSystem) : ForwardingCalls(LinuxSystemCalls.Instance)
    {
        public int Readings { get; set; }

        public override int FStatFs(int descriptor, out StatFs result)
        {
            var answer = base.FStatFs(descriptor, out result);
            if (StatFs.IsLocal(result.Type)) result.Type = fileSystem;
            return answer;
        }

        public override int PRead(int descriptor, Span<byte> buffer, long offset)
        {
            if (offset == 0) Readings++;
            return base.PRead(descriptor, buffer, offset);
        }
    }

    private static async Task<LocalStore> BuildWithAttributeAsync(EngineFixture lab, InterposedCalls calls)
    {
        await lab.BuildAsync(lab.Source, "photo = p\nreport = r");
        Assert.Equal(0, LinuxSystemCalls.Instance.SetXattr(Encoding.UTF8.GetBytes($"{lab.Source.Facts.Location}/photo"), "user.resource"u8, "large"u8, 0));
        return LocalStore.Open("destination", lab.Destination.Facts.Location, new LocalStoreOptions { Writable = true, Calls = calls });
    }

    private static async Task<Entry> Photo(EngineFixture lab)
    {
        var photo = await lab.Source.StatAsync(TreePath.From("photo"), Cancellation);
        return await lab.Source.GetCapability<IMetadataStore>()!.ReadXattrsAsync(photo!, Cancellation);
    }

    private static async Task<(RunState State, string? Message)> RunAsync(EngineFixture lab, IStore destination, MirrorRules? rules = null, FilterSet? filters = null)
    {
        lab.Time.Advance(TimeSpan.FromSeconds(10));
        var run = await lab.Engine.RunAsync(lab.Request(rules) with { Destination = destination, Filters = filters ?? FilterSet.Empty }, Cancellation);
        return (run.State, run.Message);
    }

    private static async Task<string> LastRunAsync(EngineFixture lab, IStore destination, MirrorRules? rules = null, FilterSet? filters = null)
    {
        await RunAsync(lab, destination, rules, filters);
        return (await lab.State.Runs.ListAsync("mirror", 1, Cancellation))[0].Id;
    }
}
