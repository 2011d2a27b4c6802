namespace Holdfast.Engine.Model;

/// <summary>A maildir has a file for each mail, and renames it whenever its flags change.</summary>
public static class Maildir
{
    /// <summary>Whether a file may be such a mail. A git branch such as <c>new/feature</c> is none.</summary>
    public static bool IsMail(TreePath path) =>
        path.Depth > 1
        && (path.Parent.Name.SequenceEqual("new"u8) || path.Parent.Name.SequenceEqual("cur"u8))
        && !path.Parent.AndAbove().Any(above => above.Name.SequenceEqual("refs"u8));
}
