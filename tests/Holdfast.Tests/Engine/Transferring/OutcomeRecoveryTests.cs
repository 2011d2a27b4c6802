using Holdfast.Adapters.Files;
using Holdfast.Adapters.Files.Portable;
using Holdfast.Adapters.Stores.Local;
using Holdfast.Engine.Model;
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
