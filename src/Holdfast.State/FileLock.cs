using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>
/// An exclusive lock (flock) on an open file. <see cref="FileShare"/> has no effect in this program: with the runtime's
/// own locks, any user could make a file unreadable by locking it.
/// </summary>
public static class FileLock
{
    /// <summary>Takes the lock, without waiting.</summary>
    /// <returns>False if it is held through another open file.</returns>
    /// <exception cref="StateException">The file cannot be locked.</exception>
    public static bool TryAcquire(FileStream file)
    {
        return Posix.TryLock(file.SafeFileHandle);
    }

    /// <summary>Releases the lock and closes the file. A child process that is starting may still share it.</summary>
    public static void Release(FileStream file)
    {
        using (file)
            Posix.Unlock(file.SafeFileHandle);
    }
}
