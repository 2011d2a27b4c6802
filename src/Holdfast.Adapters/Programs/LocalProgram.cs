using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipes;
using Holdfast.Adapters.Files;

namespace Holdfast.Adapters.Programs;

/// <summary>A program of this machine, with a plain environment and unable to gain rights.</summary>
internal sealed class LocalProgram : StreamingProgram
{
    // Arguments: the account or nothing, then the command. No program inherits the service's right to change its user.
    private const string Script = """
        a=$1; shift
        if [ -n "$a" ] && g=$(id -g -- "$a" 2>/dev/null); then
            exec setpriv --no-new-privs --inh-caps=-all --ambient-caps=-all "--reuid=$a" "--regid=$g" --init-groups -- "$@"
        fi
        exec setpriv --no-new-privs --inh-caps=-setuid,-setgid,-kill --ambient-caps=-setuid,-setgid,-kill -- "$@"
        """;

    private readonly Process _process = new();
    private readonly CancellationTokenSource _ended = new();
    private readonly OutputPipe _output;
    private readonly Task _errors;

    public LocalProgram(StreamingCall call)
        : base(call.Patience, call.Time)
    {
        var account = call.Account is { } name && HostAbilities.MayBecomeRoot ? name : "";
        var start = _process.StartInfo = new ProcessStartInfo("/bin/sh", ["-c", Script, "sh", account, .. call.Command])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        ProgramRunner.SetEnvironment(start, call.Environment);
        InheritedDescriptors.Keep();
        try
        {
            _process.Start();
        }
        catch (Win32Exception e)
        {
            throw new ProgramException($"the program cannot be started: {e.Message}");
        }
        var pipe = (PipeStream)_process.StandardOutput.BaseStream;
        _output = new OutputPipe(pipe.SafePipeHandle, new RestartingCalls(LinuxSystemCalls.Instance));
        _errors = ReadErrorsAsync(_process.StandardError.BaseStream, _ended.Token);
    }

    protected override Stream Input => _process.StandardInput.BaseStream;

    public override void CloseInput() => Input.Dispose();

    public override void Dispose()
    {
        if (!_process.HasExited)
            _process.Kill(entireProcessTree: true);
        _ended.Cancel();
        CloseInput();
        _process.StandardOutput.Dispose();
        _process.StandardError.Dispose();
        _process.Dispose();
        _ended.Dispose();
    }

    protected override Task<int> ReadOutputAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        _output.ReadAsync(buffer, cancellation);

    protected override async Task<int> WaitAsync(CancellationToken cancellation)
    {
        await _process.WaitForExitAsync(cancellation);
        await _errors.WaitAsync(cancellation);
        return _process.ExitCode;
    }

    private async Task ReadErrorsAsync(Stream errors, CancellationToken cancellation)
    {
        var buffer = new byte[4096];
        for (int read; (read = await errors.ReadAsync(buffer, cancellation)) > 0; )
            AddErrors(buffer.AsSpan(0, read));
    }
}
