using System.Collections.Immutable;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Model;

/// <summary>The access that two entries have in common, judged by the rules of acl(5).</summary>
[Trait("row", "L13")]
public sealed class AccessLimitTests
{
    private const int Mask = 6;

    [Fact]
    public void Those_whom_both_lists_name_keep_their_access()
    {
        var earlier = File(1, 0, 0, Named(AccessSubject.User, 2, 6), Named(AccessSubject.User, 3, 6));
        var current = File(1, 0, 0, Named(AccessSubject.User, 2, 6), Named(AccessSubject.User, 4, 6));

        var common = AccessLimit.Common(earlier, current);

        Assert.Equal([true, false, false], new[] { 2, 3, 4 }.Select(user => Allows(common, user, [], 6)));
    }

    [Fact]
    public void A_removed_grant_is_stricter_and_a_removed_denial_or_another_group_is_not()
    {
        var plain = File(1, 6, 0);
        var withReader = File(1, 6, 0, Named(AccessSubject.User, 2, 4));

        Assert.True(AccessLimit.IsStricter(plain, withReader));
        Assert.False(AccessLimit.IsStricter(withReader, plain));
        Assert.False(AccessLimit.IsStricter(plain, File(1, 6, 0, Named(AccessSubject.User, 2, 0))));
        Assert.False(AccessLimit.IsStricter(plain, File(2, 6, 0)));
    }

    [Fact]
    public void Nobody_gets_what_one_of_the_lists_denies()
    {
        var random = new Random(7);
        for (var round = 0; round < 2000; round++)
        {
            var (earlier, current) = (Any(random), Any(random));
            var common = AccessLimit.Common(earlier, current);
            var gains =
                from user in Enumerable.Range(1, 4)
                from set in Enumerable.Range(0, 16)
                let groups = Enumerable.Range(1, 4).Where(one => (set >> (one - 1)) % 2 == 1).ToArray()
                from wanted in new[] { 2, 4 }
                where Allows(common, user, groups, wanted)
                where !Allows(earlier, user, groups, wanted) || !Allows(current, user, groups, wanted)
                select (round, user, set, wanted);
            Assert.Empty(gains);
        }
    }

    private static Entry Any(Random random) =>
        File(
            random.Next(1, 3),
            random.Next(8),
            random.Next(8),
            [
                .. from subject in new[] { AccessSubject.User, AccessSubject.Group }
                from id in Enumerable.Range(1, 3)
                where random.Next(3) == 0
                select Named(subject, id, random.Next(8)),
            ]
        );

    private static AccessListEntry Named(AccessSubject subject, int id, int bits) =>
        new(subject, (AccessKinds)bits, id);

    private static Entry File(int gid, int group, int others, params AccessListEntry[] named)
    {
        ImmutableArray<byte> list =
        [
            .. Acl.Encode([
                Named(AccessSubject.Owner, -1, 6),
                Named(AccessSubject.OwningGroup, -1, group),
                Named(AccessSubject.Mask, -1, Mask),
                Named(AccessSubject.Others, -1, others),
                .. named,
            ]),
        ];
        return new Entry
        {
            Path = TreePath.From("doc"),
            Kind = EntryKind.File,
            Gid = gid,
            Mode = (6 << 6) | (Mask << 3) | others,
            Xattrs = Xattrs.Of([KeyValuePair.Create(Acl.Access, list)]),
        };
    }

    private static bool Allows(Entry file, int user, int[] groups, int wanted)
    {
        var list = file.Xattrs!.AccessList!;
        var matching = list.Where(one => one.Subject == AccessSubject.User && one.Id == user).ToList();
        if (matching.Count == 0)
            matching.AddRange(
                list.Where(one =>
                    (one.Subject == AccessSubject.Group && groups.Contains(one.Id))
                    || (one.Subject == AccessSubject.OwningGroup && groups.Contains(file.Gid))
                )
            );
        return matching.Count == 0
            ? (file.Mode & wanted) == wanted
            : matching.Exists(one => ((int)one.Allowed & (file.Mode >> 3) & wanted) == wanted);
    }
}
