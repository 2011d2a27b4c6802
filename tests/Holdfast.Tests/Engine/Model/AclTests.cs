using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Model;

[Trait("row", "N6")]
public sealed class AclTests
{
    private const int Owner = 1;
    private const int Group = 10;
    private const int NamedUser = 2;
    private const int NamedGroup = 11;

    // The owner, the named user and a stranger, each in every combination of the two groups.
    private static readonly ProcessIdentity[] Everybody =
    [
        .. from user in new[] { Owner, NamedUser, 3 }
        from groups in new int[][] { [], [Group], [NamedGroup], [Group, NamedGroup] }
        select new ProcessIdentity(user, 99, [.. groups]),
    ];

    [Fact]
    public void The_limited_mode_is_the_widest_that_gives_nobody_more_than_the_list()
    {
        // Bits do not depend on each other, so two for each entry cover every case; 4 stands for a missing entry.
        var originals =
            from user in Enumerable.Range(0, 5)
            from named in Enumerable.Range(0, 5)
            from owning in Enumerable.Range(0, 4)
            from mask in Enumerable.Range(0, 4)
            from others in Enumerable.Range(0, 4)
            select Original(user, named, owning, mask, others);

        foreach (var original in originals)
        {
            var mode = Acl.LimitMode(original.Mode, original.AccessList);

            Assert.False(GivesMore(mode, original));
            Assert.Equal(original.Mode & ~Modes.O77, mode & ~Modes.O77);
            Assert.Equal(original.Mode, Acl.ModeWith(mode, original.AccessList));
            for (var bit = 1; bit < Modes.O77; bit <<= 1)
            {
                Assert.True((mode & bit) != 0 || GivesMore(mode | bit, original));
            }
        }
    }

    [Fact]
    public void Only_the_owner_keeps_access_if_the_entries_of_a_list_are_unknown()
    {
        var entry = new Entry
        {
            Path = TreePath.From("d"),
            Kind = EntryKind.Directory,
            Mode = Modes.O2775,
            Xattrs = Xattrs.None with { HasAcl = true },
        };

        Assert.Equal(Modes.O2000 | Modes.O700, entry.ForStore(keepsAcls: true).Mode);
    }

    private static FilePermissions Original(int user, int named, int owning, int mask, int others)
    {
        AccessListEntry[] entries =
        [
            new(AccessSubject.Owner, (AccessKinds)7, -1),
            new(AccessSubject.User, (AccessKinds)user, NamedUser),
            new(AccessSubject.OwningGroup, (AccessKinds)owning, -1),
            new(AccessSubject.Group, (AccessKinds)named, NamedGroup),
            new(AccessSubject.Mask, (AccessKinds)mask, -1),
            new(AccessSubject.Others, (AccessKinds)others, -1),
        ];
        return new FilePermissions(Owner, Group, Modes.O2000 | Modes.O700 | (mask << 3) | others)
        {
            AccessList = [.. entries.Where(entry => (int)entry.Allowed != 4)],
        };
    }

    private static bool GivesMore(int mode, FilePermissions original)
    {
        var copy = new FilePermissions(Owner, Group, mode);
        var requests = Enumerable.Range(1, 7).Select(bits => (AccessKinds)bits);
        return Everybody.Any(who => requests.Any(wanted => copy.Allows(who, wanted) && !original.Allows(who, wanted)));
    }
}
