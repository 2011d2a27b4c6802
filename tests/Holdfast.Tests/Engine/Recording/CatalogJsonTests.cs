using System.Text;
using System.Text.Json;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Tests.Engine.Recording;

public sealed class CatalogJsonTests
{
    [Theory]
    [InlineData(EntryKind.File, 5)]
    [InlineData(EntryKind.Directory, 5)]
    public void A_catalog_says_since_when_an_entry_is_gone(EntryKind kind, long gone)
    {
        using var text = new MemoryStream();
        using (var writer = new Utf8JsonWriter(text))
        {
            CatalogJson.Write(writer, new CatalogEntry(new BaselineEntry { Path = TreePath.From("a"), Kind = kind, Source = default, Destination = default, GoneAt = 5 }));
        }
        Assert.Equal(gone > 0, Encoding.UTF8.GetString(text.ToArray()).Contains("\"gone_unix\":5", StringComparison.Ordinal));
    }
}
