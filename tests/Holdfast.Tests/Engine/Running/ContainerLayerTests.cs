using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Running;

public sealed class ContainerLayerTests
{
    [Theory]
    [InlineData("var/lib/docker/overlay2", 0, true)]
    [InlineData("containers/storage/overlay", 0, true)]
    [InlineData("ada/.local/share/containers/storage/overlay", 1000, false)]
    [InlineData("overlay", 0, false)]
    [InlineData("site/overlay", 0, false)]
    public void Only_the_layers_of_root_need_trusted_attributes(string path, int owner, bool isWarned)
    {
        var directory = new Entry
        {
            Path = TreePath.From(path),
            Kind = EntryKind.Directory,
            Uid = owner,
        };

        Assert.Equal(isWarned, ContainerLayers.FindUnsaved(directory) is not null);
    }
}
