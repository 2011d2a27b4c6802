using System.Text.Json;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>The name of a store, or a list of names. Its value is the name of the <see cref="SourceList"/> then.</summary>
internal sealed class SourcesShape : ScalarShape<string>
{
    private static readonly NameShape Name = new("store");

    /// <inheritdoc/>
    public override string Expected => $"{Name.Expected}, or a list of different names";

    /// <inheritdoc/>
    public override object? Parse(string text, ParseContext context)
    {
        var names = SourceList.StoresOf(text);
        return !names.All(Name.IsName) || names.Distinct().Count() < names.Count ? null
            : SourceList.Is(text) ? SourceList.NameOf(names)
            : text;
    }

    /// <inheritdoc/>
    public override void WriteSchema(Utf8JsonWriter json) => new ListShape(Name).WriteSchema(json);
}
