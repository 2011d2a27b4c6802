using System.Net;
using System.Text;
using Holdfast.Adapters.Environments;
using Holdfast.State;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>Stops and starts a container.</summary>
internal interface IContainerSwitch
{
    /// <summary>Stops it. One that does not run is left as it is.</summary>
    /// <exception cref="EnvironmentException">It was not stopped.</exception>
    Task StopAsync(string container, CancellationToken cancellation);

    /// <summary>Starts it. One that runs is left as it is.</summary>
    /// <exception cref="EnvironmentException">It was not started.</exception>
    Task StartAsync(string container, CancellationToken cancellation);
}

/// <summary>
/// A container that is stopped for a moment and started again whatever happens: by this process; should that be killed, by a helper process that waits for its
/// end; and after a power failure by whoever calls <see cref="RecoverAsync"/> next.
/// </summary>
internal sealed class StoppedContainer : IAsyncDisposable
{
    private const string FileName = "stopped-container";
    private const int Tries = 5;

    // The daemon may run as another user than the command that wrote it.
    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);
    private readonly IContainerSwitch _switch;
    private readonly string _name;
    private readonly FileStream _note;
    private readonly IDisposable? _guard;
    private readonly TimeProvider _time;
    private bool _isStopped;

    private StoppedContainer(IContainerSwitch containers, string name, FileStream note, IDisposable? guard, TimeProvider time) =>
        (_switch, _name, _note, _guard, _time) = (containers, name, note, guard, time);

    /// <summary>Stops a container until the result is disposed.</summary>
    /// <param name="containers">Stops and starts it.</param>
    /// <param name="name">Its name.</param>
    /// <param name="stateDirectory">Where a note is kept until it runs again.</param>
    /// <param name="guard">Starts the helper process; disposed when the container runs again. Null for none.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Gives up while it is being stopped.</param>
    /// <exception cref="EnvironmentException">It could not be stopped, and runs.</exception>
    /// <exception cref="IOException">The note could not be written, and it runs.</exception>
    public static async Task<StoppedContainer> StopAsync(IContainerSwitch containers, string name, string stateDirectory, Func<IDisposable>? guard, TimeProvider time, CancellationToken cancellation)
    {
        // First, so that it knows all it needs before anything is noted.
        var helper = guard?.Invoke();
        FileStream note;
        try { note = Note(name, stateDirectory); }
        catch
        {
            helper?.Dispose();
            throw;
        }
        var stopped = new StoppedContainer(containers, name, note, helper, time);
        try
        {
            await containers.StopAsync(name, cancellation);
            stopped._isStopped = true;
            return stopped;
        }
        catch
        {
            await stopped.DisposeAsync();
            throw;
        }
    }

    /// <summary>The note that a container is stopped, in a state directory.</summary>
    public static string NoteIn(string stateDirectory) => Path.Combine(stateDirectory, FileName);

    /// <summary>Starts a container that an interrupted process left stopped.</summary>
    /// <returns>Its name; null when there is none.</returns>
    /// <exception cref="EnvironmentException">It could not be started.</exception>
    public static async Task<string?> RecoverAsync(IContainerSwitch containers, string stateDirectory, TimeProvider time, CancellationToken cancellation)
    {
        if (!File.Exists(NoteIn(stateDirectory)) || Hold(NoteIn(stateDirectory), FileMode.Open, FileAccess.Read) is not { } note) return null;
        using var text = new StreamReader(note, leaveOpen: true);
        if (await text.ReadToEndAsync(cancellation) is not { Length: > 0 } name)
        {
            // Interrupted before it stopped anything.
            File.Delete(note.Name);
            FileLock.Release(note);
            return null;
        }
        await using var left = new StoppedContainer(containers, name, note, null, time);
        return name;
    }

    /// <summary>Starts the container again. Nobody can cancel that.</summary>
    /// <exception cref="EnvironmentException">It could not be started; the message tells how to do it.</exception>
    public async ValueTask DisposeAsync()
    {
        if (!_isStopped) await FinishStoppingAsync();
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await _switch.StartAsync(_name, CancellationToken.None);
                File.Delete(_note.Name);
                _guard?.Dispose();
                FileLock.Release(_note);
                return;
            }
            catch (EnvironmentException) when (attempt < Tries) { await Task.Delay(Pause, _time, CancellationToken.None); }
            catch (EnvironmentException e)
            {
                // One that was removed since is nobody's to start.
                if (e.Status == HttpStatusCode.NotFound) File.Delete(_note.Name);
                FileLock.Release(_note);
                throw new EnvironmentException($"{_name} is stopped and could not be started again: {e.Message}. Start it with: docker start {_name}");
            }
        }
    }

    private static FileStream Note(string name, string stateDirectory)
    {
        var path = NoteIn(stateDirectory);
        var note = Hold(path, FileMode.OpenOrCreate, FileAccess.ReadWrite) ?? throw new EnvironmentException($"{name} is being restarted by another process: try again when that has ended");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(note.SafeFileHandle, Readable);
        note.SetLength(0);
        note.Write(Encoding.UTF8.GetBytes(name));
        note.Flush();
        AtomicFile.Sync(path);
        AtomicFile.Sync(stateDirectory);
        return note;
    }

    // Held as long as the process that stopped the container is at work, so that no other one starts it meanwhile. Null when it is.
    private static FileStream? Hold(string path, FileMode mode, FileAccess access)
    {
        FileStream note;
        try { note = new FileStream(path, mode, access, FileShare.ReadWrite, bufferSize: 0); }
        catch (FileNotFoundException) { return null; }
        if (FileLock.TryAcquire(note)) return note;
        note.Dispose();
        return null;
    }

    // A runtime goes on stopping a container after whoever asked for it is gone, and until then takes it for one that need not be started.
    private async Task FinishStoppingAsync()
    {
        try { await _switch.StopAsync(_name, CancellationToken.None); }
        catch (EnvironmentException)
        {
            // Starting it tells whether the runtime works.
        }
    }
}
