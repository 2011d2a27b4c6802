namespace Holdfast.Engine.Model;

/// <summary>
/// Takes from a copy the access that something else denies. Only the bits for group and others are cleared; in an entry
/// with an ACL the group bits are the mask. Owners are left out, because they can change the mode.
/// </summary>
public static class AccessLimit
{
    private const int All = 7;
    private const int Enter = (int)AccessKinds.Enter;

    /// <summary>The entry without access for those who cannot enter a directory.</summary>
    public static Entry Below(Entry entry, Entry directory) =>
        Limit(entry, directory, bits => (bits & Enter) == 0 ? 0 : All);

    /// <summary>The copy without the access that its original does not give.</summary>
    public static Entry Within(Entry copy, Entry original) => Limit(copy, original, bits => bits);

    /// <summary>
    /// Like <see cref="Within"/>, but cuts each entry of an ACL instead of its mask, so those whom both name keep their access.
    /// </summary>
    public static Entry Common(Entry copy, Entry original)
    {
        if (copy.Xattrs is not { AccessList: { } list } own || Acl.IsMasked(copy.Mode))
            return Within(copy, original);
        var (ours, theirs) = (Grants(copy), Grants(original));
        var entries = list.Select(one => one with { Allowed = one.Allowed & (AccessKinds)Allowed(one) }).ToList();
        return copy with
        {
            Mode = Acl.ModeWith(copy.Mode, entries),
            Xattrs = own with { Values = own.Values.SetItem(Acl.Access, [.. Acl.Encode(entries)]) },
        };

        int Allowed(AccessListEntry one) =>
            one.Subject switch
            {
                AccessSubject.Owner or AccessSubject.Mask => All,
                AccessSubject.OwningGroup => Least(new(AccessSubject.Group, copy.Gid, 0), ours, theirs),
                AccessSubject.Others => Least(new(AccessSubject.Others, 0, 0), ours, theirs),
                _ => Least(new(one.Subject, one.Id, 0), ours, theirs),
            };
    }

    /// <summary>The entry with the access that it may give if it belongs to any other group.</summary>
    public static Entry ForOtherGroup(Entry entry)
    {
        if (entry.Xattrs is { HasAcl: true })
        {
            return Within(entry with { Gid = -1 }, entry) with { Gid = entry.Gid };
        }

        var both = entry.Mode & (entry.Mode >> 3) & All;
        var mode = (entry.Mode & ~Modes.O77) | (both << 3) | both;
        return mode == entry.Mode ? entry : entry with { Mode = mode };
    }

    /// <summary>Whether a directory may let somebody enter whom another one keeps out.</summary>
    public static bool IsMoreOpen(Entry directory, Entry other)
    {
        return ((directory.Mode ^ Within(directory, other).Mode) & Modes.O111) != 0;
    }

    /// <summary>Whether a directory has a new owner, or may grant access to more users than before.</summary>
    public static bool IsOpened(Entry was, Entry now) => was.Uid != now.Uid || IsMoreOpen(now, was);

    /// <summary>Whether an entry grants any permission that another one does not.</summary>
    public static bool GivesMore(Entry entry, Entry other) => Within(entry, other).Mode != entry.Mode;

    /// <summary>
    /// Whether an entry differs from another one in that access was revoked. A removed grant counts as that, although
    /// its user could get more through a group.
    /// </summary>
    public static bool IsStricter(Entry entry, Entry other)
    {
        var (ours, theirs) = (Grants(entry), Grants(other));
        var lacksGrants = !ours.Except(theirs).Any() && theirs.Except(ours).All(removed => removed.Bits != 0);
        return GivesMore(other, entry) && (lacksGrants || !GivesMore(entry, other));
    }

    /// <summary>The directories above one place that keep out somebody who can pass all those above another.</summary>
    public static IEnumerable<Entry> Protecting(IEnumerable<Entry> above, IReadOnlyList<Entry> aboveOther) =>
        above.Where(directory => aboveOther.All(other => IsMoreOpen(other, directory)));

    /// <summary>A directory with an owner, a mode and perhaps an ACL.</summary>
    public static Entry DirectoryWith(FilePermissions access) =>
        new()
        {
            Path = TreePath.Root,
            Kind = EntryKind.Directory,
            Mode = access.AccessList.Count == 0 ? access.Mode : Acl.ModeWith(access.Mode, access.AccessList),
            Xattrs = Xattrs.With(access.AccessList),
            Uid = access.Owner,
            Gid = access.Group,
        };

    private static Entry Limit(Entry entry, Entry other, Func<int, int> allows)
    {
        if (entry.Kind == EntryKind.Symlink)
        {
            return entry;
        }

        var (ours, theirs) = (Grants(entry), Grants(other));
        var mode = entry.Mode;
        foreach (var grant in ours.Where(grant => grant.Subject != AccessSubject.User || grant.Id != other.Uid))
        {
            var excess = grant.Bits & ~allows(Least(grant, ours, theirs));
            mode &= ~(grant.Subject == AccessSubject.Others ? excess : excess << 3);
        }

        if (mode == entry.Mode || entry.Xattrs is not { } own || !own.Values.ContainsKey(Acl.Access))
        {
            return entry with { Mode = mode };
        }

        // Linux ignores a list with an empty mask, so those whom it shuts out would count as others.
        mode = ((mode >> 3) & All) == 0 ? mode & ~Modes.O77 : mode;
        return entry with { Mode = mode, Xattrs = own.WithMode(mode) };
    }

    // What the other entry gives to everybody for whom a grant is meant. Who is in which group is not known.
    private static int Least(Grant grant, List<Grant> ours, List<Grant> theirs)
    {
        var isNamed = theirs.Exists(grant.HasSameSubject);
        return theirs.Where(MayApply).Aggregate(All, (bits, one) => bits & one.Bits);

        bool MayApply(Grant one) =>
            grant.HasSameSubject(one)
            || (grant.Subject, one.Subject) switch
            {
                (AccessSubject.User, AccessSubject.User) => false,
                (AccessSubject.Others, _) or (_, AccessSubject.User) => !ours.Exists(one.HasSameSubject),
                _ => !isNamed,
            };
    }

    private static List<Grant> Grants(Entry entry)
    {
        var list = entry.Xattrs?.AccessList;
        var mode = entry.Xattrs is { IsAclUnknown: true } unknown ? unknown.LimitMode(entry.Mode) : entry.Mode;
        var mask = (mode >> 3) & All;
        List<Grant> grants = [new(AccessSubject.Others, 0, mode & All)];
        foreach (var one in list ?? [new AccessListEntry(AccessSubject.OwningGroup, (AccessKinds)All, 0)])
        {
            if (one.Subject is AccessSubject.User or AccessSubject.Group)
            {
                grants.Add(new(one.Subject, one.Id, (int)one.Allowed & mask));
            }
            else if (one.Subject == AccessSubject.OwningGroup)
            {
                grants.Add(new(AccessSubject.Group, entry.Gid, (int)one.Allowed & mask));
            }
        }

        return grants;
    }

    private sealed record Grant(AccessSubject Subject, int Id, int Bits)
    {
        public bool HasSameSubject(Grant other) => Subject == other.Subject && Id == other.Id;
    }
}
