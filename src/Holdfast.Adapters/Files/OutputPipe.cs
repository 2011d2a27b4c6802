using System.Runtime.InteropServices;

namespace Holdfast.Adapters.Files;

/// <summary>
/// Reads the output of a program in large pieces. Most programs write 4 KiB at a time, and an asynchronous stream wakes
/// two threads for each write, which costs more than saving the data.
/// </summary>
internal sealed class OutputPipe(SafeHandle pipe, ISystemCalls calls)
{
    private const int SmallPiece = 64 << 10;
    private const int GatherMilliseconds = 1;
    private const int CancellationMilliseconds = 50;

    // A narrow pipe would be full before the pause ends.
    private readonly bool _mayGather = PipeCapacity.Widen(pipe);

    /// <summary>Waits for output, and returns what follows it without a break; 0 at the end.</summary>
    /// <exception cref="IOException">The pipe cannot be read.</exception>
    public Task<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        Task.Factory.StartNew(
            () => Read(buffer.Span, cancellation),
            cancellation,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private int Read(Span<byte> buffer, CancellationToken cancellation)
    {
        var isHeld = false;
        pipe.DangerousAddRef(ref isHeld);
        try
        {
            var descriptor = (int)pipe.DangerousGetHandle();
            while (!IsReady(descriptor, CancellationMilliseconds))
                cancellation.ThrowIfCancellationRequested();
            return Gather(descriptor, buffer, cancellation);
        }
        finally
        {
            pipe.DangerousRelease();
        }
    }

    private int Gather(int descriptor, Span<byte> buffer, CancellationToken cancellation)
    {
        var filled = 0;
        do
        {
            var read = Check(calls.Read(descriptor, buffer[filled..]));
            filled += read;
            if (read == 0 || filled == buffer.Length)
                break;
            if (_mayGather && read < SmallPiece)
                Check(calls.Poll([], GatherMilliseconds));
        } while (!cancellation.IsCancellationRequested && IsReady(descriptor, GatherMilliseconds));
        return filled;
    }

    private bool IsReady(int descriptor, int milliseconds) =>
        Check(calls.Poll([new() { Descriptor = descriptor, Wanted = PollDescriptor.In }], milliseconds)) > 0;

    private static int Check(int result) =>
        result >= 0 ? result : throw new IOException(Marshal.GetPInvokeErrorMessage(-result));
}
