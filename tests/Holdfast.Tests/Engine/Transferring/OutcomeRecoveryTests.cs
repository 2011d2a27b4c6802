using Holdfast.Adapters.Files;
using Holdfast.Adapters.Files.Portable;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;
using Holdfast.Engine.Transferring;
using Holdfast.TestKit;

namespace Holdfast.Tests.Engine.Transferring;

/// <summary>What a killed run did is found out also on a disk without inode numbers, such as exFAT.</summary>
public sealed class OutcomeRecoveryTests : IDisposable
{
    private readonly TempDirectory _directory = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removal_is_recognized_when_another_kind_of_entry_has_taken_the_name(bool wasDirectory)
    {
        var path = Path.Combine(_directory.Path, "a");
        Make(path, wasDirectory);
        await using var store = Open();
        var was = (await store.StatAsync(TreePath.From("a"), Cancellation))!;
        var kind = wasDirectory ? OperationKind.RemoveDirectory : OperationKind.Remove;
        var removal = new Operation
        {
            Kind = kind,
            Path = was.Path,
            Destination = was,
            Reason = "replaced",
        };
        var recovery = new OutcomeRecovery(store, "run");
        Assert.Equal(0ul, was.Inode);
        Assert.Null(await recovery.FindAsync(removal, Cancellation));

        var place = await store.DiscardAsync(was, "run", Cancellation);
        Make(path, !wasDirectory);

        Assert.Equal(place, (await recovery.FindAsync(removal, Cancellation))?.TrashPath);
    }

    [Theory]
    [InlineData(false, "b")]
    [InlineData(true, "a", "b")]
    public async Task A_rename_by_copying_leaves_both_names_recorded_until_the_old_one_is_deleted(
        bool isOldLeft,
        params string[] recorded
    )
    {
        var (from, to) = (Path.Combine(_directory.Path, "a"), Path.Combine(_directory.Path, "b"));
        Make(from, isDirectory: false);
        await using var store = Open();
        var was = (await store.StatAsync(TreePath.From("a"), Cancellation))!;
        var rename = new Operation
        {
            Kind = OperationKind.Move,
            Path = TreePath.From("b"),
            From = was.Path,
            Source = was with { Path = TreePath.From("b") },
            Destination = was,
            Reason = "renamed",
        };
        File.Copy(from, to);
        if (!isOldLeft)
            File.Delete(from);

        var outcome = await new OutcomeRecovery(store, "run").FindAsync(rename, Cancellation);

        var names = new SortedSet<string>(["a"], StringComparer.Ordinal);
        foreach (var change in BaselineUpdates.Of(outcome!, 0, 0))
            _ = change.Entry is null ? names.Remove($"{change.Path}") : names.Add($"{change.Path}");
        Assert.Equal(recorded, names);
    }

    [Theory]
    [InlineData("content", false)]
    [InlineData("another", true)]
    public async Task A_replacement_with_the_same_size_and_time_is_recognized_by_its_hash(string now, bool isWritten)
    {
        var path = Path.Combine(_directory.Path, "a");
        Make(path, isDirectory: false);
        var time = DateTime.UnixEpoch.AddYears(50);
        File.SetLastWriteTimeUtc(path, time);
        await using var store = Open();
        var was = (await store.StatAsync(TreePath.From("a"), Cancellation))!;
        var row = new BaselineEntry
        {
            Path = was.Path,
            Kind = EntryKind.File,
            Size = was.Size,
            Hash = await new Readback(store).HashAsync(was, HashKind.Sha256),
            Source = Stamp.Of(was),
            Destination = Stamp.Of(was),
        };
        var replacement = new Operation
        {
            Kind = OperationKind.Replace,
            Path = was.Path,
            Source = was,
            Destination = was,
            Baseline = row,
            Reason = "changed",
        };
        var place = await store.DiscardAsync(was, "run", Cancellation);
        File.WriteAllText(path, now);
        File.SetLastWriteTimeUtc(path, time);

        var outcome = (await new OutcomeRecovery(store, "run").FindAsync(replacement, Cancellation))!;

        Assert.Equal(place, outcome.TrashPath);
        Assert.Equal(isWritten, BaselineUpdates.Of(outcome, 0, 0).Any(change => !row.Hash!.Equals(change.Entry!.Hash)));
    }

    [Theory]
    [InlineData("content", true, true)]
    [InlineData("content", false, false)]
    [InlineData("of somebody else", true, false)]
    public async Task A_new_copy_is_recognized_by_the_plan_once_its_source_is_gone(
        string copy,
        bool isGone,
        bool isRecognized
    )
    {
        using var other = new TempDirectory();
        var (from, to) = (Path.Combine(other.Path, "a"), Path.Combine(_directory.Path, "a"));
        File.WriteAllText(from, "content");
        File.WriteAllText(to, copy);
        File.SetLastWriteTimeUtc(from, DateTime.UnixEpoch.AddYears(50));
        File.SetLastWriteTimeUtc(to, DateTime.UnixEpoch.AddYears(50));
        await using var source = LocalStore.Open("source", other.Path, new LocalStoreOptions());
        await using var store = Open();
        var creation = new Operation
        {
            Kind = OperationKind.Create,
            Path = TreePath.From("a"),
            Source = await source.StatAsync(TreePath.From("a"), Cancellation),
            Reason = "new",
        };
        if (isGone)
            File.Delete(from);

        var outcome = await new OutcomeRecovery(store, "run") { Source = source }.FindAsync(creation, Cancellation);

        Assert.Equal(isRecognized, outcome?.Hash is not null);
    }

    private static void Make(string path, bool isDirectory)
    {
        if (isDirectory)
            Directory.CreateDirectory(path);
        else
            File.WriteAllText(path, "content");
    }

    private LocalStore Open()
    {
        using var root = TreeRoot.Open(
            LinuxSystemCalls.Instance,
            System.Text.Encoding.UTF8.GetBytes(_directory.Path),
            MountRule.Skip
        );
        var calls = new PortableCalls(
            LinuxSystemCalls.Instance,
            root.Device,
            new FileSystemTraits { HasStableNumbers = false },
            null
        );
        return LocalStore.Open("disk", _directory.Path, new LocalStoreOptions { Writable = true, Calls = calls });
    }
}
