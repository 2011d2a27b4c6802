namespace Holdfast.Adapters.Restic.Format;

/// <summary>Bytes of a repository are not what they should be.</summary>
internal sealed class DamageException(string message, Exception? inner = null) : Exception(message, inner);
