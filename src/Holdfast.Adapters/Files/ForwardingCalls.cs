using System.Runtime.CompilerServices;

namespace Holdfast.Adapters.Files;

/// <summary>
/// Passes all system calls on to <paramref name="inner"/>. Derived classes change single calls by overriding them, and all at once by
/// <see cref="OnCalling"/> and <see cref="OnCalled"/>.
/// </summary>
/// <param name="inner">Where calls are passed on to.</param>
/// <param name="hasHooks">Whether these two are called. A run makes millions of calls.</param>
internal abstract class ForwardingCalls(ISystemCalls inner, bool hasHooks = true) : ISystemCalls
{
    /// <summary>Where calls are passed on to.</summary>
    protected ISystemCalls Inner => inner;

    public virtual int OpenAt2(int directory, ReadOnlySpan<byte> path, in OpenHow how) =>
        Begin() ?? Check(inner.OpenAt2(directory, path, in how)) ?? OpenAt2(directory, path, in how);

    // Linux closes the descriptor also when close reports an error. It may belong to another file then: no second attempt.
    public virtual int Close(int descriptor)
    {
        var answer = Begin();
        var result = inner.Close(descriptor);
        return answer ?? Check(result) ?? result;
    }

    public virtual int StatX(int directory, ReadOnlySpan<byte> path, int flags, uint mask, out StatX result)
    {
        Unsafe.SkipInit(out result);
        return Begin() ?? Check(inner.StatX(directory, path, flags, mask, out result)) ?? StatX(directory, path, flags, mask, out result);
    }

    public virtual int GetDents64(int directory, Span<byte> buffer) =>
        Begin() ?? Check(inner.GetDents64(directory, buffer)) ?? GetDents64(directory, buffer);

    public virtual int MkdirAt(int directory, ReadOnlySpan<byte> path, int mode) =>
        Begin() ?? Check(inner.MkdirAt(directory, path, mode)) ?? MkdirAt(directory, path, mode);

    public virtual int MknodAt(int directory, ReadOnlySpan<byte> path, int mode, uint major, uint minor) =>
        Begin() ?? Check(inner.MknodAt(directory, path, mode, major, minor)) ?? MknodAt(directory, path, mode, major, minor);

    public virtual int AddFlags(int descriptor, int flags) =>
        Begin() ?? Check(inner.AddFlags(descriptor, flags)) ?? AddFlags(descriptor, flags);

    public virtual int RemoveFlags(int descriptor, int flags) =>
        Begin() ?? Check(inner.RemoveFlags(descriptor, flags)) ?? RemoveFlags(descriptor, flags);

    public virtual int ExcludeWriters(int descriptor) =>
        Begin() ?? Check(inner.ExcludeWriters(descriptor)) ?? ExcludeWriters(descriptor);

    public virtual int SymlinkAt(ReadOnlySpan<byte> target, int directory, ReadOnlySpan<byte> path) =>
        Begin() ?? Check(inner.SymlinkAt(target, directory, path)) ?? SymlinkAt(target, directory, path);

    public virtual int ReadLinkAt(int directory, ReadOnlySpan<byte> path, Span<byte> buffer) =>
        Begin() ?? Check(inner.ReadLinkAt(directory, path, buffer)) ?? ReadLinkAt(directory, path, buffer);

    public virtual int LinkAt(int fromDirectory, ReadOnlySpan<byte> from, int toDirectory, ReadOnlySpan<byte> to, int flags) =>
        Begin() ?? Check(inner.LinkAt(fromDirectory, from, toDirectory, to, flags)) ?? LinkAt(fromDirectory, from, toDirectory, to, flags);

    public virtual int UnlinkAt(int directory, ReadOnlySpan<byte> path, int flags) =>
        Begin() ?? Check(inner.UnlinkAt(directory, path, flags)) ?? UnlinkAt(directory, path, flags);

    public virtual int RenameAt2(int fromDirectory, ReadOnlySpan<byte> from, int toDirectory, ReadOnlySpan<byte> to, uint flags) =>
        Begin() ?? Check(inner.RenameAt2(fromDirectory, from, toDirectory, to, flags)) ?? RenameAt2(fromDirectory, from, toDirectory, to, flags);

    public virtual int FStatFs(int descriptor, out StatFs result)
    {
        Unsafe.SkipInit(out result);
        return Begin() ?? Check(inner.FStatFs(descriptor, out result)) ?? FStatFs(descriptor, out result);
    }

    public virtual int GetFileSystemUuid(int descriptor, Span<byte> uuid) =>
        Begin() ?? Check(inner.GetFileSystemUuid(descriptor, uuid)) ?? GetFileSystemUuid(descriptor, uuid);

    public virtual int Inquire(int descriptor, uint request, Span<byte> answer) =>
        Begin() ?? Check(inner.Inquire(descriptor, request, answer)) ?? Inquire(descriptor, request, answer);

    public virtual int ChangeSubvolumes(int directory, uint request, Span<byte> arguments) =>
        Begin() ?? Check(inner.ChangeSubvolumes(directory, request, arguments)) ?? ChangeSubvolumes(directory, request, arguments);

    public virtual int Flock(int descriptor, int operation) =>
        Begin() ?? Check(inner.Flock(descriptor, operation)) ?? Flock(descriptor, operation);

    public virtual int GetEuid() =>
        Begin() ?? Check(inner.GetEuid()) ?? GetEuid();

    public virtual int InotifyInit(int flags) =>
        Begin() ?? Check(inner.InotifyInit(flags)) ?? InotifyInit(flags);

    public virtual int InotifyAddWatch(int inotify, ReadOnlySpan<byte> path, uint mask) =>
        Begin() ?? Check(inner.InotifyAddWatch(inotify, path, mask)) ?? InotifyAddWatch(inotify, path, mask);

    public virtual int InotifyRemoveWatch(int inotify, int watch) =>
        Begin() ?? Check(inner.InotifyRemoveWatch(inotify, watch)) ?? InotifyRemoveWatch(inotify, watch);

    public virtual int EventFd(uint initial, int flags) =>
        Begin() ?? Check(inner.EventFd(initial, flags)) ?? EventFd(initial, flags);

    public virtual int Poll(Span<PollDescriptor> descriptors, int milliseconds) =>
        Begin() ?? Check(inner.Poll(descriptors, milliseconds)) ?? Poll(descriptors, milliseconds);

    public virtual int Read(int descriptor, Span<byte> buffer) =>
        Begin() ?? Check(inner.Read(descriptor, buffer)) ?? Read(descriptor, buffer);

    public virtual int PRead(int descriptor, Span<byte> buffer, long offset) =>
        Begin() ?? Check(inner.PRead(descriptor, buffer, offset)) ?? PRead(descriptor, buffer, offset);

    public virtual int Write(int descriptor, ReadOnlySpan<byte> buffer) =>
        Begin() ?? Check(inner.Write(descriptor, buffer)) ?? Write(descriptor, buffer);

    public virtual int PWrite(int descriptor, ReadOnlySpan<byte> buffer, long offset) =>
        Begin() ?? Check(inner.PWrite(descriptor, buffer, offset)) ?? PWrite(descriptor, buffer, offset);

    public virtual long LSeek(int descriptor, long offset, int whence) =>
        Begin() ?? Check(inner.LSeek(descriptor, offset, whence)) ?? LSeek(descriptor, offset, whence);

    public virtual int FTruncate(int descriptor, long length) =>
        Begin() ?? Check(inner.FTruncate(descriptor, length)) ?? FTruncate(descriptor, length);

    public virtual int FAllocate(int descriptor, int mode, long offset, long length) =>
        Begin() ?? Check(inner.FAllocate(descriptor, mode, offset, length)) ?? FAllocate(descriptor, mode, offset, length);

    public virtual int FSync(int descriptor) =>
        Begin() ?? Check(inner.FSync(descriptor)) ?? FSync(descriptor);

    public virtual int SyncFs(int descriptor) =>
        Begin() ?? Check(inner.SyncFs(descriptor)) ?? SyncFs(descriptor);

    public virtual int FAdvise(int descriptor, long offset, long length, int advice) =>
        Begin() ?? Check(inner.FAdvise(descriptor, offset, length, advice)) ?? FAdvise(descriptor, offset, length, advice);

    public virtual long CopyFileRange(int source, long sourceOffset, int target, long targetOffset, long length) =>
        Begin() ?? Check(inner.CopyFileRange(source, sourceOffset, target, targetOffset, length)) ?? CopyFileRange(source, sourceOffset, target, targetOffset, length);

    public virtual int Clone(int target, int source) =>
        Begin() ?? Check(inner.Clone(target, source)) ?? Clone(target, source);

    public virtual int TestLock(int descriptor, long start, long length) =>
        Begin() ?? Check(inner.TestLock(descriptor, start, length)) ?? TestLock(descriptor, start, length);

    public virtual int TestWriters(int descriptor) =>
        Begin() ?? Check(inner.TestWriters(descriptor)) ?? TestWriters(descriptor);

    public virtual int TestOthers(int descriptor) =>
        Begin() ?? Check(inner.TestOthers(descriptor)) ?? TestOthers(descriptor);

    public virtual int FChownAt(int directory, ReadOnlySpan<byte> path, int uid, int gid, int flags) =>
        Begin() ?? Check(inner.FChownAt(directory, path, uid, gid, flags)) ?? FChownAt(directory, path, uid, gid, flags);

    public virtual int FChmod(int descriptor, int mode) =>
        Begin() ?? Check(inner.FChmod(descriptor, mode)) ?? FChmod(descriptor, mode);

    public virtual int FChmodAt2(int directory, ReadOnlySpan<byte> path, int mode, int flags) =>
        Begin() ?? Check(inner.FChmodAt2(directory, path, mode, flags)) ?? FChmodAt2(directory, path, mode, flags);

    public virtual int Chmod(ReadOnlySpan<byte> path, int mode) =>
        Begin() ?? Check(inner.Chmod(path, mode)) ?? Chmod(path, mode);

    public virtual int UTimeNsAt(int directory, ReadOnlySpan<byte> path, in TimeSpec accessed, in TimeSpec modified, int flags) =>
        Begin() ?? Check(inner.UTimeNsAt(directory, path, in accessed, in modified, flags)) ?? UTimeNsAt(directory, path, in accessed, in modified, flags);

    public virtual int FListXattr(int descriptor, Span<byte> names) =>
        Begin() ?? Check(inner.FListXattr(descriptor, names)) ?? FListXattr(descriptor, names);

    public virtual int FGetXattr(int descriptor, ReadOnlySpan<byte> name, Span<byte> value) =>
        Begin() ?? Check(inner.FGetXattr(descriptor, name, value)) ?? FGetXattr(descriptor, name, value);

    public virtual int FSetXattr(int descriptor, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, int flags) =>
        Begin() ?? Check(inner.FSetXattr(descriptor, name, value, flags)) ?? FSetXattr(descriptor, name, value, flags);

    public virtual int FRemoveXattr(int descriptor, ReadOnlySpan<byte> name) =>
        Begin() ?? Check(inner.FRemoveXattr(descriptor, name)) ?? FRemoveXattr(descriptor, name);

    public virtual int ListXattr(ReadOnlySpan<byte> path, Span<byte> names) =>
        Begin() ?? Check(inner.ListXattr(path, names)) ?? ListXattr(path, names);

    public virtual int ListXattrAt(int directory, ReadOnlySpan<byte> name, Span<byte> names) =>
        Begin() ?? Check(inner.ListXattrAt(directory, name, names)) ?? ListXattrAt(directory, name, names);

    public virtual int LListXattr(ReadOnlySpan<byte> path, Span<byte> names) =>
        Begin() ?? Check(inner.LListXattr(path, names)) ?? LListXattr(path, names);

    public virtual int GetXattr(ReadOnlySpan<byte> path, ReadOnlySpan<byte> name, Span<byte> value) =>
        Begin() ?? Check(inner.GetXattr(path, name, value)) ?? GetXattr(path, name, value);

    public virtual int SetXattr(ReadOnlySpan<byte> path, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, int flags) =>
        Begin() ?? Check(inner.SetXattr(path, name, value, flags)) ?? SetXattr(path, name, value, flags);

    public virtual int RemoveXattr(ReadOnlySpan<byte> path, ReadOnlySpan<byte> name) =>
        Begin() ?? Check(inner.RemoveXattr(path, name)) ?? RemoveXattr(path, name);

    /// <summary>Called before each call. A number is returned to the caller, and the call is not passed on.</summary>
    protected virtual int? OnCalling([CallerMemberName] string call = "") => null;

    /// <summary>Called after each call. Gives the result for the caller, or null to make the call again.</summary>
    protected virtual long? OnCalled(string call, long result) => result;

    private int? Begin([CallerMemberName] string call = "") => hasHooks ? OnCalling(call) : null;

    private int? Check(int result, [CallerMemberName] string call = "") => hasHooks ? (int?)OnCalled(call, result) : result;

    private long? Check(long result, [CallerMemberName] string call = "") => hasHooks ? OnCalled(call, result) : result;
}
