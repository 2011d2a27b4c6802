namespace Holdfast.Engine.Model;

/// <summary>Metadata beyond owner, mode and times. It is recorded whatever the destination can keep.</summary>
public sealed record ExtraMetadata
{
    /// <summary>The extended attributes, with access control lists.</summary>
    public Xattrs Xattrs { get; init; } = Xattrs.None;

    /// <summary>What is recorded of an entry with these attributes; null if there is nothing.</summary>
    public static ExtraMetadata? Of(Xattrs attributes)
    {
        ArgumentNullException.ThrowIfNull(attributes);
        return attributes.Values.IsEmpty ? null : new ExtraMetadata { Xattrs = attributes };
    }

    /// <inheritdoc/>
    public bool Equals(ExtraMetadata? other) =>
        other is not null && Xattrs.Digest().Span.SequenceEqual(other.Xattrs.Digest().Span);

    /// <inheritdoc/>
    public override int GetHashCode() => Xattrs.Values.Count;
}
