namespace Holdfast.Daemon.Legacy;

/// <summary>What became of one line of the old file, or of something the old script did unasked.</summary>
/// <param name="Line">Line number; 0 for what stood in no line.</param>
/// <param name="Text">The line.</param>
/// <param name="Became">What it became, in a sentence.</param>
/// <param name="NeedsALook">Whether the user should look at it.</param>
public sealed record ImportedLine(int Line, string Text, string Became, bool NeedsALook = false)
{
    /// <summary>The line that contradicts it: then the text names both. 0 for none.</summary>
    public int OtherLine { get; init; }

    /// <summary>The host or section that it is about; null when not known.</summary>
    public string? Subject { get; init; }

    /// <summary>Whether nothing depends on it, so that it need not be corrected.</summary>
    public bool IsHarmless { get; init; }
}
