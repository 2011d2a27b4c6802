using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Creates hard links. Like all files, they first have a temporary name.</summary>
internal sealed class Linker(LocalTree tree, Publisher publisher)
{
    public Written Link(Entry existing, TreePath path, Entry? replaces, string? trashRun)
    {
        tree.CheckName(existing.Path);
        if (existing.IsDirectory) throw tree.Refused(existing.Path, "directories cannot have hard links");
        var temporary = tree.Own.NewTemporary(path);
        using var parent = tree.Root.OpenParent(existing.Path);
        SystemCallException.Check(tree.Calls.LinkAt(parent.Number, existing.Path.Name, tree.Own.Workspace.Number, temporary, 0), "linkat", existing.Path);
        try
        {
            var made = tree.Look(tree.Own.Workspace, temporary, path);
            if (made is null || !EntryIdentity.IsSame(existing, made)) throw tree.Changed(existing.Path, EntryIdentity.Difference(existing, made));
            var (entry, trash) = publisher.Publish(temporary, made, path, replaces, trashRun);
            tree.Census?.IsFinal = false;
            return new Written(entry, null, trash);
        }
        catch
        {
            tree.Own.Abandon(temporary);
            throw;
        }
    }
}
