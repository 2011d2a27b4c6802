using Holdfast.Adapters.Secrets;

namespace Holdfast.Adapters.Stores;

/// <summary>An option of a kind of store, as a configuration names it. Reading, schema, defaults and the form in the dashboard are made from it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">What its value can be.</param>
/// <param name="Meaning">What it means, in a sentence.</param>
public sealed record StoreOption(string Name, OptionValue Value, string Meaning)
{
    /// <summary>The value that holds without a setting; null if there is none, or if only words can describe it.</summary>
    public object? Default { get; init; }

    /// <summary>What holds without a setting, in words, where <see cref="Default"/> is null.</summary>
    public string? DefaultInWords { get; init; }

    /// <summary>Whether a store of the kind cannot do without it.</summary>
    public bool IsRequired { get; init; }

    /// <summary>Whether the value is the path of a program, or of a file that can name one. The API refuses to change it.</summary>
    public bool NamesProgram { get; init; }

    /// <summary>Returns options with a new value; null for an option that is no part of them.</summary>
    public Func<NetworkStoreOptions, object, NetworkStoreOptions>? Set { get; init; }
}

/// <summary>What the value of an option can be.</summary>
public abstract record OptionValue;

/// <summary>A text.</summary>
/// <param name="Expected">What is expected, with its article, for error messages.</param>
public sealed record TextValue(string Expected) : OptionValue
{
    /// <summary>A regular expression that the text must match; null for any text.</summary>
    public string? Pattern { get; init; }

    /// <summary>Checks what the pattern cannot express.</summary>
    public Func<string, bool>? IsValid { get; init; }
}

/// <summary>A path of this machine; a relative one begins at the directory of the configuration.</summary>
/// <param name="Expected">What is expected there, with its article.</param>
public sealed record PathValue(string Expected) : OptionValue;

/// <summary><see langword="true"/> or <see langword="false"/>.</summary>
public sealed record SwitchValue : OptionValue;

/// <summary>A whole number (<see langword="int"/>).</summary>
/// <param name="Min">The smallest one.</param>
/// <param name="Max">The largest one.</param>
public sealed record CountValue(int Min, int Max) : OptionValue;

/// <summary>A number of bytes (<see langword="long"/>).</summary>
/// <param name="Min">The smallest one.</param>
/// <param name="Max">The largest one.</param>
public sealed record SizeValue(long Min = 0, long Max = long.MaxValue) : OptionValue;

/// <summary>A duration (<see cref="TimeSpan"/>).</summary>
/// <param name="Min">The shortest one.</param>
public sealed record DurationValue(TimeSpan Min) : OptionValue;

/// <summary>One of several words.</summary>
/// <param name="Choices">The words.</param>
public sealed record ChoiceValue(params IReadOnlyList<string> Choices) : OptionValue
{
    /// <summary>Other spellings, with the word each stands for.</summary>
    public IReadOnlyDictionary<string, string> Aliases { get; init; } = new Dictionary<string, string>();
}

/// <summary>Any number of several words, in an order that counts.</summary>
/// <param name="Choices">The words.</param>
public sealed record ChoicesValue(params IReadOnlyList<string> Choices) : OptionValue;

/// <summary>The full path of a program, then its arguments.</summary>
public sealed record CommandValue : OptionValue;

/// <summary>A <see cref="Secret"/>.</summary>
/// <param name="MayBeInline">Whether the configuration may contain the secret itself.</param>
public sealed record SecretValue(bool MayBeInline) : OptionValue;
