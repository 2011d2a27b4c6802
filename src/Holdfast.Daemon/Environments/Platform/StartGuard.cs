using System.Diagnostics;
using System.Runtime.InteropServices;
using Holdfast.Adapters.Environments;
using Holdfast.Daemon.Jobs;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>A process that starts a stopped container should the one that stopped it be killed: it sees the end of its input.</summary>
public static class StartGuard
{
    /// <summary>The word by which the program becomes one.</summary>
    public const string Word = "start-container";

    private const string Done = "done";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly PosixSignal[] Signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, PosixSignal.SIGQUIT];

    /// <summary>Waits for the end of the process that stopped a container, and starts that if need be.</summary>
    /// <param name="input">A socket and a state directory, each on a line; then whether all went well.</param>
    /// <param name="time">The clock.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(TextReader input, TimeProvider time)
    {
        // What ends the other process from a terminal, or with its service, is sent to this one too.
        var signals = Signals.Select(signal => PosixSignalRegistration.Create(signal, context => context.Cancel = true)).ToArray();
        try
        {
            if (await input.ReadLineAsync() is not { } socket || await input.ReadLineAsync() is not { } state) return 2;
            if (await input.ReadLineAsync() == Done) return 0;
            using var api = new ContainerApi(socket, Timeout, time);
            await StoppedContainer.RecoverAsync(new ContainerSwitch(api), state, time, CancellationToken.None);
            return 0;
        }
        catch (EnvironmentException) { return 1; }
        finally { foreach (var signal in signals) signal.Dispose(); }
    }

    /// <summary>Starts such a process for a container that is about to be stopped.</summary>
    internal static IDisposable Start(string socket, string stateDirectory)
    {
        var program = CurrentProgram.Words();
        var process = Process.Start(new ProcessStartInfo(program[0], [.. program.Skip(1), Word])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
            WorkingDirectory = "/",
        })!;
        process.StandardInput.WriteLine(socket);
        process.StandardInput.WriteLine(stateDirectory);
        process.StandardInput.Flush();
        return new Guard(process);
    }

    private sealed class Guard(Process process) : IDisposable
    {
        public void Dispose()
        {
            try
            {
                process.StandardInput.WriteLine(Done);
                process.StandardInput.Close();
            }
            catch (IOException)
            {
                // It has ended already.
            }
            process.Dispose();
        }
    }
}
