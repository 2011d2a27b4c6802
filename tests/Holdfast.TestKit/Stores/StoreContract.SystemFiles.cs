using System.Text;
using Holdfast.Engine.Abstractions;

namespace Holdfast.TestKit.Stores;

/// <content>Files Holdfast keeps for itself.</content>
public abstract partial class StoreContract
{
    private const string Folder = "test-files";

    [FactIf(Ability.SystemFileStore)]
    public async Task A_system_file_reads_as_it_was_written_and_is_replaced_whole()
    {
        var files = Need<ISystemFileStore>();
        Assert.Null(await files.ReadSystemFileAsync(Folder, "one.json", Cancellation));
        Assert.Empty(await files.ListSystemFilesAsync(Folder, Cancellation));

        var large = new byte[(3 << 20) + 7];
        new Random(1).NextBytes(large);
        await files.WriteSystemFileAsync(Folder, "one.json", large, Cancellation);
        Assert.Equal(large, (await files.ReadSystemFileAsync(Folder, "one.json", Cancellation))!.Value.ToArray());
        await files.WriteSystemFileAsync(Folder, "one.json", "shorter"u8.ToArray(), Cancellation);
        await files.WriteSystemFileAsync(Folder, "empty", default, Cancellation);

        Assert.Equal("shorter", await SystemFile("one.json"));
        Assert.Equal("", await SystemFile("empty"));
        Assert.Null(await files.ReadSystemFileAsync(Folder, "one", Cancellation));
        Assert.Null(await files.ReadSystemFileAsync("other-files", "one.json", Cancellation));
    }

    [FactIf(Ability.SystemFileStore)]
    public async Task System_files_are_listed_by_name_in_byte_order()
    {
        var files = Need<ISystemFileStore>();
        foreach (var name in new[] { "b", "a.2", "a-1", "10", "9" }) await files.WriteSystemFileAsync(Folder, name, Encoding.UTF8.GetBytes(name), Cancellation);
        await files.WriteSystemFileAsync("test-files-2", "elsewhere", default, Cancellation);
        Assert.Equal([new("10", 2), new("9", 1), new("a-1", 3), new("a.2", 3), new SystemFile("b", 1)], await files.ListSystemFilesAsync(Folder, Cancellation));

        await files.DeleteSystemFileAsync(Folder, "a-1", Cancellation);
        await files.DeleteSystemFileAsync(Folder, "a-1", Cancellation);
        await files.DeleteSystemFileAsync("no-files", "a-1", Cancellation);
        Assert.Equal(["10", "9", "a.2", "b"], (await files.ListSystemFilesAsync(Folder, Cancellation)).Select(file => file.Name));
    }

    [FactIf(Ability.SystemFileStore)]
    public async Task System_files_are_nobody_elses_and_outlive_every_clearing()
    {
        var files = Need<ISystemFileStore>();
        await Build("d/f = hello");
        var before = await Names();
        await files.WriteSystemFileAsync(Folder, "kept", "kept"u8.ToArray(), Cancellation);
        Assert.Equal(before, await Names());
        Assert.Null(await Store.StatAsync(P($".holdfast/{Folder}/kept"), Cancellation));
        if (Store.GetCapability<ITrashStore>() is { } trash)
        {
            await trash.DiscardAsync(await Stat("d/f"), Run, Cancellation);
            await trash.EmptyTrashAsync(Run, Cancellation);
            Assert.Empty(await trash.ListTrashAsync(Cancellation));
        }
        Assert.Equal("kept", await SystemFile("kept"));

        // What an interrupted run left is cleared when the store is locked.
        if (_hold is not null) await _hold.DisposeAsync();
        _hold = null;
        await using var again = await OpenAsync();
        await using (await again.GetCapability<ILockingStore>()!.TryLockAsync(Cancellation))
        {
            Assert.Equal("kept"u8.ToArray(), (await again.GetCapability<ISystemFileStore>()!.ReadSystemFileAsync(Folder, "kept", Cancellation))!.Value.ToArray());
        }
    }

    [TheoryIf(Ability.SystemFileStore)]
    [InlineData("trash", "a")]
    [InlineData("tmp", "a")]
    [InlineData("..", "a")]
    [InlineData("a/b", "a")]
    [InlineData("", "a")]
    [InlineData("ok", "")]
    [InlineData("ok", "../marker")]
    [InlineData("ok", ".hidden")]
    [InlineData("ok", "Upper")]
    public async Task Other_names_are_no_system_files(string folder, string name)
    {
        var files = Need<ISystemFileStore>();
        await Assert.ThrowsAsync<ArgumentException>(async () => await files.WriteSystemFileAsync(folder, name, default, Cancellation));
        await Assert.ThrowsAsync<ArgumentException>(async () => await files.ReadSystemFileAsync(folder, name, Cancellation));
        await Assert.ThrowsAsync<ArgumentException>(async () => await files.DeleteSystemFileAsync(folder, name, Cancellation));
    }

    [FactIf(Ability.SystemFileStore)]
    public async Task A_system_file_that_is_too_large_is_refused()
    {
        var files = Need<ISystemFileStore>();
        await Assert.ThrowsAsync<ArgumentException>(async () => await files.WriteSystemFileAsync(Folder, "large", new byte[ISystemFileStore.MaxSize + (1 << 20)], Cancellation));
        Assert.Empty(await files.ListSystemFilesAsync(Folder, Cancellation));
    }

    private async Task<string> SystemFile(string name) =>
        Encoding.UTF8.GetString((await Need<ISystemFileStore>().ReadSystemFileAsync(Folder, name, Cancellation) ?? throw new InvalidOperationException($"there is no {name}")).Span);
}
