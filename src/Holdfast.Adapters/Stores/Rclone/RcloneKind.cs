using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>Remotes of rclone.</summary>
internal sealed class RcloneKind() : NetworkStoreKind<RcloneStoreOptions>("rclone", "a remote of rclone", new RcloneStoreOptions { Remote = "" })
{
    private static readonly TextValue Remote = new("a remote from rclone.conf and a folder, such as box:folder")
    {
        Pattern = @"^[\w.+@ -]+:[^\]\x00-\x1f]*$",
        IsValid = static remote => remote == remote.Trim() && !remote[(remote.IndexOf(':', StringComparison.Ordinal) + 1)..].Split('/').Contains(".."),
    };

    /// <inheritdoc/>
    public override IReadOnlyList<StoreOption> Options =>
    [
        Option<string>("remote", Remote, "Remote and folder in rclone syntax.", (options, remote) => options with { Remote = remote }) with { IsRequired = true },
        File("rclone-config", "The rclone.conf that defines the remote.", (options, file) => options with { ConfigFile = file }) with { NamesProgram = true, DefaultInWords = "rclone's default" },
        Option<string>("rclone-program", new PathValue("a program"), "Path of the rclone program.", (options, program) => options with { Program = program }) with
        {
            NamesProgram = true,
            DefaultInWords = "rclone in PATH",
        },
        Secret("config-password", "Password of an encrypted rclone.conf: file:PATH, env:NAME or command:PROGRAM.",
            (options, password) => options with { Password = password }, mayBeInline: false) with { DefaultInWords = "not encrypted" },
        Duration("flush-wait", TimeSpan.Zero, "Time between archiving files and removing their originals, in which the remote writes them to its disk.",
            options => options.FlushWait, (options, wait) => options with { FlushWait = wait }),
        Parallel,
        Bandwidth,
    ];

    /// <inheritdoc/>
    internal override async ValueTask<IStore> OpenAsync(StoreSettings settings, TimeProvider time, CancellationToken cancellation) =>
        await RcloneStore.OpenAsync(settings.Name, settings.Options<RcloneStoreOptions>(time), cancellation);
}
