namespace Holdfast.Formatting;

/// <summary>An exception that can name its remedy.</summary>
public interface IHasAdvice
{
    /// <summary>What the user can do about it; null if there is nothing.</summary>
    string? Advice { get; }
}
