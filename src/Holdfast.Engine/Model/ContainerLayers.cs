namespace Holdfast.Engine.Model;

/// <summary>
/// The layers of root's containers. They mark deleted directories with <c>trusted.</c> attributes, which Linux shows only
/// to processes with CAP_SYS_ADMIN.
/// </summary>
public static class ContainerLayers
{
    /// <summary>Where Docker, Podman and containerd keep them by default.</summary>
    public static IReadOnlyList<string> Places { get; } =
    ["/var/lib/docker", "/var/lib/containers", "/var/lib/containerd"];

    /// <summary>The warning about a directory that a process without that capability saves; null if it has no layers.</summary>
    public static Finding? FindUnsaved(Entry directory) =>
        directory is { Uid: 0, Path: { IsRoot: false } path }
        && (
            path.Name.SequenceEqual("overlay2"u8)
            || path.Name.SequenceEqual("io.containerd.snapshotter.v1.overlayfs"u8)
            || (path.Name.SequenceEqual("overlay"u8) && path.Depth > 1 && path.Parent.Name.SequenceEqual("storage"u8))
        )
            ? new Finding(
                "container-layers",
                Severity.Warning,
                path,
                "layers of containers: their trusted. attributes cannot be read without CAP_SYS_ADMIN, so a restore would bring back files that they had deleted",
                "exclude it if the images can be pulled again; otherwise run 'holdfast service install' again, or grant that capability"
            )
            : null;
}
