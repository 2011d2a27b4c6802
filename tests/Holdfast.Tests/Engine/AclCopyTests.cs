using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Memory;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Engine;

/// <summary>A copy has the access control list of its source, or a mode that gives nobody more access.</summary>
[Trait("row", "N6")]
public sealed class AclCopyTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("f", "u:1001:rw,g::-")]
    [InlineData("f", "u:1001:-")]
    [InlineData("d", "u:1001:rwx,g::-,d:g:1002:rx")]
    public async Task A_list_that_is_added_changed_or_removed_reaches_the_copy(string name, string entries)
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "f mode=644 = x\nd/g = y");
        var (source, copy) = ($"{lab.Root}/source/{name}", $"{lab.Root}/destination/{name}");
        await lab.RunAsync();

        string[][] changes =
        [
            ["-m", entries],
            ["-m", "u:1003:-"],
            ["-b"],
        ];
        foreach (var change in changes)
        {
            Tools.Run("setfacl", [.. change, source]);
            Assert.Equal(RunState.Succeeded, (await lab.RunAsync()).State);
            Assert.Equal(AclText.Of(source), AclText.Of(copy));
            Assert.Equal(0, (await lab.RunAsync()).Tally.Touching);
        }
    }

    [Fact]
    public async Task A_store_without_lists_gets_a_limited_mode_also_after_a_rename()
    {
        await using var lab = new EngineFixture(local: true);
        var fidelity = Fidelity.Full with { Xattrs = false };
        await using var store = new MemoryStore("destination", new MemoryDisk("no-lists", lab.Time), fidelity);
        await lab.BuildAsync(lab.Source, "d/f mode=644 = x");
        AclText.Set($"{lab.Root}/source/d/f", "u:1001:rw,g::-,o::-");
        AclText.Set($"{lab.Root}/source/d", "u::rwx,u:1001:x,g::rwx,o::rx");

        await RunAsync();
        Assert.Equal(("711", "600"), (await ModeAsync("d"), await ModeAsync("d/f")));
        Assert.Equal(0, (await RunAsync()).Tally.Touching);

        Directory.Move($"{lab.Root}/source/d", $"{lab.Root}/source/e");
        await RunAsync();
        Assert.Equal(("711", "600"), (await ModeAsync("e"), await ModeAsync("e/f")));

        Task<RunRecord> RunAsync()
        {
            lab.Time.Advance(TimeSpan.FromSeconds(10));
            var request = lab.Request() with { Destination = store, Planner = new MirrorPlanner(new(), fidelity) };
            return lab.Engine.RunAsync(request, Cancellation);
        }

        async Task<string> ModeAsync(string path) =>
            Convert.ToString((await store.StatAsync(TreePath.From(path), Cancellation))!.Mode, 8);
    }

    [Fact]
    public async Task A_file_system_that_refuses_a_list_gets_a_limited_mode_and_a_finding()
    {
        var refusing = new InterposedCalls
        {
            Before = name => name == nameof(ISystemCalls.SetXattr) ? -Errno.EOPNOTSUPP : null,
        };
        await using var lab = new EngineFixture(LinuxSystemCalls.Instance, refusing);
        await lab.BuildAsync(lab.Source, "f mode=600 = x");
        AclText.Set($"{lab.Root}/source/f", "u:1001:rw");

        await lab.RunAsync();

        Assert.Equal("user::rw- group::--- other::---", AclText.Of($"{lab.Root}/destination/f"));
        var open = await lab.State.Findings.OpenAsync("mirror", 10, Cancellation);
        Assert.Equal("acl", Assert.Single(open).Finding.Code);
    }

    [Fact]
    public async Task The_copy_of_a_deleted_file_keeps_its_list_if_a_killed_run_did_not_read_it_again()
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "f mode=644 = x\nplain = y");
        var (source, copy) = ($"{lab.Root}/source/f", $"{lab.Root}/destination/f");
        AclText.Set(source, "g:3000:rw");
        var expected = AclText.Of(source);
        var rules = new MirrorRules { IsCopy = true };
        var run = await lab.RunAsync(rules);
        var pair = (await lab.State.Baselines.FindPairAsync("mirror", lab.Destination.Facts.Uuid, Cancellation))!;
        var row = await lab
            .State.Baselines.ReadAsync(pair, Scope.All, Cancellation)
            .SingleAsync(one => one.HasAcl, Cancellation);
        var recovered = row.Unfinished() with { Uncopied = UncopiedAttributes.AccessList };
        await lab.State.Runs.CommitAsync(run.Id, pair, [], [new(row.Path, false, recovered)], Cancellation);
        File.Delete(source);

        await lab.RunAsync(rules);

        Assert.Empty(await lab.OperationsAsync((await lab.RunAsync(rules)).Id));
        Assert.Equal(expected, AclText.Of(copy));
    }

    [Theory]
    [InlineData(UncopiedAttributes.None, false)]
    [InlineData(UncopiedAttributes.AccessList, false)]
    [InlineData(UncopiedAttributes.AccessList, true)]
    public async Task A_copy_that_an_earlier_version_left_open_is_closed(UncopiedAttributes recorded, bool isGone)
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "f mode=600 = x\nplain = y");
        var (source, copy) = ($"{lab.Root}/source/f", $"{lab.Root}/destination/f");
        AclText.Set(source, "u:1001:rw");
        var expected = isGone ? "user::rw- group::--- other::---" : AclText.Of(source);
        var rules = new MirrorRules { IsCopy = true };
        var run = await lab.RunAsync(rules);
        Tools.Run("setfacl", "--set", "u::rw,g::rw,o::-", copy);
        var pair = (await lab.State.Baselines.FindPairAsync("mirror", lab.Destination.Facts.Uuid, Cancellation))!;
        await RecordAsEarlierAsync("f", recorded);
        await RecordAsEarlierAsync("plain", UncopiedAttributes.None);
        if (isGone)
        {
            File.Delete(source);
        }

        await lab.RunAsync(rules);

        Assert.Equal(expected, AclText.Of(copy));
        Assert.True((await RowAsync("plain")).IsAclChecked);
        Assert.Empty(await lab.OperationsAsync((await lab.RunAsync(rules)).Id));

        async Task<BaselineEntry> RowAsync(string name) =>
            await lab
                .State.Baselines.ReadAsync(pair, Scope.All, Cancellation)
                .SingleAsync(row => row.Path == TreePath.From(name), Cancellation);

        async Task RecordAsEarlierAsync(string name, UncopiedAttributes uncopied)
        {
            var path = TreePath.From(name);
            var row = await RowAsync(name) with
            {
                Uncopied = uncopied,
                XattrDigest = default,
                Extra = null,
                IsRacy = false,
                Source = Stamp.Of((await lab.Source.StatAsync(path, Cancellation))!),
                Destination = Stamp.Of((await lab.Destination.StatAsync(path, Cancellation))!),
            };
            await lab.State.Runs.CommitAsync(run.Id, pair, [], [new BaselineChange(path, false, row)], Cancellation);
        }
    }
}
