using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>Directories of our own outside of stores.</summary>
public static class PrivateTree
{
    /// <summary>Removes a directory with all that lies in it, beneath the directory that holds it and without following links.</summary>
    /// <param name="above">The directory that holds it.</param>
    /// <param name="name">Its name.</param>
    /// <exception cref="SystemCallException">Something could not be removed.</exception>
    public static void Remove(string above, string name)
    {
        using var root = TreeRoot.Open(new RestartingCalls(LinuxSystemCalls.Instance), Encoding.UTF8.GetBytes(above), MountRule.Skip);
        new TreeRemover(root).Remove(TreePath.From(name), CancellationToken.None);
    }

    /// <summary>Removes a directory as <see cref="Remove"/> does, if it is there.</summary>
    /// <param name="above">The directory that holds it.</param>
    /// <param name="name">Its name.</param>
    /// <exception cref="SystemCallException">Something could not be removed.</exception>
    public static void RemoveIfThere(string above, string name)
    {
        try { Remove(above, name); }
        catch (SystemCallException failure) when (failure.Error == Errno.ENOENT) { /* so it need not be */ }
    }

    /// <summary>Makes a directory for its owner alone.</summary>
    /// <param name="above">The directory that will hold it.</param>
    /// <param name="name">Its name, under which nothing may stand.</param>
    /// <returns>Its path.</returns>
    /// <exception cref="SystemCallException">It could not be made.</exception>
    public static string Make(string above, string name)
    {
        using var root = TreeRoot.Open(new RestartingCalls(LinuxSystemCalls.Instance), Encoding.UTF8.GetBytes(above), MountRule.Skip);
        SystemCallException.Check(root.Calls.MkdirAt(root.Number, Encoding.UTF8.GetBytes(name), Modes.O700), "mkdirat", TreePath.From(name));
        return $"{above.TrimEnd('/')}/{name}";
    }

    /// <summary>Closes a directory to all but its owner, and keeps new files in it from inheriting an access control list.</summary>
    /// <exception cref="SystemCallException">It could not be changed.</exception>
    public static void Close(string above, string name)
    {
        using var root = TreeRoot.Open(new RestartingCalls(LinuxSystemCalls.Instance), Encoding.UTF8.GetBytes(above), MountRule.Skip);
        var path = TreePath.From(name);
        using var directory = root.Open(path, OpenFlags.Directory);
        SystemCallException.Check(root.Calls.FChmod(directory.Number, Modes.O700), "fchmod", path);
        var result = root.Calls.FRemoveXattr(directory.Number, "system.posix_acl_default"u8);
        if (result != -Errno.ENODATA) SystemCallException.Check(result, "fremovexattr", path);
    }

    /// <summary>Removes a name like <see cref="Remove"/>, and gives its directory a time, in nanoseconds since 1970.</summary>
    /// <exception cref="IOException">It cannot be removed.</exception>
    public static void RemoveAndSetTime(string above, string name, long mtime)
    {
        RemoveIfThere(above, name);
        using var root = TreeRoot.Open(new RestartingCalls(LinuxSystemCalls.Instance), Encoding.UTF8.GetBytes(above), MountRule.Skip);
        var result = root.Calls.UTimeNsAt(root.Number, "."u8, TimeSpec.Omit, TimeSpec.At(mtime), 0);
        // Only the owner can set a time, and then the restore has set none either.
        if (result != -Errno.EPERM) SystemCallException.Check(result, "utimensat", TreePath.Root);
    }
}
