using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Files;

[Trait("row", "L13")]
public sealed class UserTreeTests
{
    [Theory]
    [InlineData(false, "user::rw- group::rw- other::---")]
    [InlineData(true, "user::rw- user:1001:rw- group::--- mask::rw- other::---")]
    public async Task A_file_gets_its_own_access_control_list_and_inherits_none(bool hasList, string expected)
    {
        using var store = new TempDirectory();
        AclText.Set(store.Make("project"), "d:u:2003:rwx");
        var top = new AllowedDirectory("store", TreePath.From("project"), Posix.UserId, Posix.GroupId);
        const AccessKinds Both = AccessKinds.Read | AccessKinds.Write;
        var list = Acl.Encode([
            new(AccessSubject.Owner, Both, -1),
            new(AccessSubject.User, Both, 1001),
            new(AccessSubject.OwningGroup, AccessKinds.None, -1),
            new(AccessSubject.Mask, Both, -1),
            new(AccessSubject.Others, AccessKinds.None, -1),
        ]);
        var wanted = new Entry
        {
            Path = TreePath.From("project/file"),
            Kind = EntryKind.File,
            Mode = 0b110_110_000,
            Gid = Posix.GroupId,
            Xattrs = hasList ? Xattrs.Of([new(Acl.Access, [.. list])]) : Xattrs.None,
        };
        using var tree = UserTree.Open(store.Path, MountRule.Skip, top);

        await tree.WriteAsync(
            wanted,
            new BytesReader("secret"u8.ToArray()),
            null,
            TestContext.Current.CancellationToken
        );

        Assert.Equal(expected, AclText.Of($"{store.Path}/project/file"));
    }
}
