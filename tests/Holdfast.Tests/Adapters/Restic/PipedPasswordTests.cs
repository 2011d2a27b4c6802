using System.IO.Pipes;
using Holdfast.Contracts;

namespace Holdfast.Tests.Adapters.Restic;

public sealed class PipedPasswordTests : IDisposable
{
    private readonly RepositoryFixture _repository = new();
    private readonly AnonymousPipeServerStream _pipe = new(PipeDirection.In);

    public PipedPasswordTests()
    {
        _repository.Stage.Write("data/notes", "saved");
        using var writer = new AnonymousPipeClientStream(PipeDirection.Out, _pipe.ClientSafePipeHandle);
        writer.Write(File.ReadAllBytes(_repository.Place("password")));
    }

    private string Piped => $"/dev/fd/{_pipe.SafePipeHandle.DangerousGetHandle()}";

    public void Dispose()
    {
        _pipe.Dispose();
        _repository.Dispose();
    }

    [Fact]
    public async Task A_restore_reads_the_password_from_a_pipe()
    {
        await _repository.RunAsync("run");

        await _repository.RunAsync("restore", "--backup", "./one", "--password-file", Piped, "--to", "./back");

        Assert.Equal(["notes=saved"], _repository.Stage.Tree("back"));
    }

    [Fact]
    public async Task A_backup_does_not_remember_a_pipe()
    {
        var told = await _repository.Stage.RunAsync(
            ExitCode.Usage,
            "backup",
            "./data",
            "./new",
            "--password-file",
            Piped
        );

        Assert.Contains("is a pipe, which later runs cannot read", told, StringComparison.Ordinal);
        Assert.False(Path.Exists(_repository.Place("new")));
    }
}
