using System.Buffers.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>
/// Opens for reading what a descriptor only holds, through the kernel's own directory of open descriptors: no name is
/// looked up again, so that it is surely the object that was looked at.
/// </summary>
internal sealed class DescriptorReopener : IDisposable
{
    private const uint ProcMagic = 0x9fa0;
    private const int LeaseWaits = 500;
    private const int LeaseWaitMilliseconds = 10;
    private readonly ISystemCalls _calls;
    private readonly Descriptor _descriptors;

    private DescriptorReopener(ISystemCalls calls, Descriptor descriptors) => (_calls, _descriptors) = (calls, descriptors);

    /// <summary>Finds the kernel's directory of our open descriptors.</summary>
    /// <exception cref="PlatformNotSupportedException">There is no /proc; there is no weaker way.</exception>
    public static DescriptorReopener Open(ISystemCalls calls)
    {
        var number = calls.OpenAt2(At.WorkingDirectory, "/proc/self/fd"u8, new OpenHow { Flags = OpenFlags.Path | OpenFlags.Directory | OpenFlags.CloseOnExec });
        if (number == -Errno.ENOENT) throw Missing();
        var descriptors = new Descriptor(calls, SystemCallException.Check(number, "openat2 (/proc/self/fd)", TreePath.Root));
        var result = calls.FStatFs(descriptors.Number, out var stat);
        if (result >= 0 && (uint)stat.Type == ProcMagic) return new DescriptorReopener(calls, descriptors);
        descriptors.Dispose();
        SystemCallException.Check(result, "fstatfs (/proc/self/fd)", TreePath.Root);
        throw Missing();
    }

    /// <summary>Opens a held regular file without moving its access time where we may. It waits some seconds for the holder of a lease, such as Samba.</summary>
    /// <exception cref="SystemCallException">It cannot be opened.</exception>
    public Descriptor Read(Descriptor held, TreePath path) => Read(held, path, out _);

    /// <summary>The same, and tells whether there was a lease. Its holder may have written to the file before giving it up.</summary>
    /// <exception cref="SystemCallException">It cannot be opened.</exception>
    public Descriptor Read(Descriptor held, TreePath path, out bool wasLeased)
    {
        var number = TryRead(held);
        wasLeased = number == -Errno.EAGAIN;
        // The first attempt has asked the holder to give the lease up.
        for (var waits = 0; number == -Errno.EAGAIN && waits < LeaseWaits; waits++)
        {
            _ = _calls.Poll([], LeaseWaitMilliseconds);
            number = TryRead(held);
        }
        return new Descriptor(_calls, SystemCallException.Check(number, "openat2", path));
    }

    /// <inheritdoc/>
    public void Dispose() => _descriptors.Dispose();

    private int TryRead(Descriptor held)
    {
        const ulong Flags = OpenFlags.ReadOnly | OpenFlags.NonBlocking | OpenFlags.NoTerminal | OpenFlags.CloseOnExec;
        Span<byte> name = stackalloc byte[11];
        Utf8Formatter.TryFormat(held.Number, name, out var length);
        var number = _calls.OpenAt2(_descriptors.Number, name[..length], new OpenHow { Flags = Flags | OpenFlags.NoAccessTime });
        // Only a file's owner, or whoever may act as such, may leave its access time alone.
        return number == -Errno.EPERM ? _calls.OpenAt2(_descriptors.Number, name[..length], new OpenHow { Flags = Flags }) : number;
    }

    private static PlatformNotSupportedException Missing() =>
        new("/proc is not mounted, or a sandbox hides it; Holdfast needs it to open files without opening devices. "
            + "As root, run: mkdir -p /proc && mount -t proc proc /proc");
}
