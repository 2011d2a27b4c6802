using System.Globalization;
using Holdfast.Adapters.Secrets;

namespace Holdfast.Adapters.Stores;

/// <summary>A kind of store behind a network, with methods that declare its options.</summary>
/// <typeparam name="T">The record of its options.</typeparam>
/// <param name="name">Its name in configurations.</param>
/// <param name="description">What such a store is.</param>
/// <param name="defaults">The options with their defaults.</param>
internal abstract class NetworkStoreKind<T>(string name, string description, T defaults) : StoreKind(name, description)
    where T : NetworkStoreOptions
{
    private static readonly string[] MomentFormats = ["yyyy-MM-dd'T'HH:mm'Z'", "yyyy-MM-dd'T'HH:mm:ss'Z'", "yyyy-MM-dd'T'HH:mmzzz", "yyyy-MM-dd'T'HH:mm:sszzz"];

    /// <inheritdoc/>
    public sealed override NetworkStoreOptions Defaults => defaults;

    /// <summary>Option <c>parallel</c>: concurrent transfers.</summary>
    private protected static StoreOption Parallel { get; } = new("parallel", new CountValue(1, 256), "Maximum number of parallel requests (s3) or files (other kinds).")
    {
        DefaultInWords = "32, up to 256 for a distant s3 server; 8 for google-drive, rclone and rest",
        Set = static (options, value) => options with { Parallel = (int)value },
    };

    /// <summary>Option <c>bandwidth</c>: the speed limit.</summary>
    private protected static StoreOption Bandwidth { get; } = new("bandwidth", new SizeValue(), "Bandwidth limit to and from the store, in bytes per second.")
    {
        DefaultInWords = "no limit",
        Set = static (options, value) => options with { Bandwidth = (long)value },
    };

    /// <summary>Option <c>endpoint</c>: the address of the server.</summary>
    private protected static StoreOption Endpoint(Func<T, string, T> set) =>
        Text("endpoint", "a URL such as https://s3.example.com", "URL of the server, for other providers; for google-drive, of a server compatible with Google's.", set) with { DefaultInWords = "the provider's endpoint" };

    private protected static StoreOption Text(string name, string expected, string meaning, Func<T, string, T> set) => Option(name, new TextValue(expected), meaning, set);

    private protected static StoreOption File(string name, string meaning, Func<T, string, T> set) => Option(name, new PathValue("a file"), meaning, set);

    private protected static StoreOption Secret(string name, string meaning, Func<T, Secret, T> set, bool mayBeInline = true) => Option(name, new SecretValue(mayBeInline), meaning, set);

    /// <summary>An option with a point in time. Its time zone is part of it, because a machine that restores may be in another one.</summary>
    private protected static StoreOption Moment(string name, string meaning, Func<T, DateTimeOffset, T> set) =>
        Option<string>(name, new TextValue("a time with its time zone, such as 2026-12-20T18:00Z or 2026-12-20T19:00+01:00") { IsValid = static text => ReadMoment(text) is not null }, meaning,
            (options, text) => set(options, ReadMoment(text)!.Value));

    private static DateTimeOffset? ReadMoment(string text)
    {
        foreach (var format in MomentFormats)
            if (DateTimeOffset.TryParseExact(text, format, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var moment)) return moment;
        return null;
    }

    private protected static StoreOption Choice(string name, ChoiceValue choices, string meaning, Func<T, string, T> set) => Option(name, choices, meaning, set);

    /// <summary>An option with the values true and false, without a default in the options record.</summary>
    private protected static StoreOption Switch(string name, string meaning, Func<T, bool, T> set) => Option(name, new SwitchValue(), meaning, set);

    private protected StoreOption Switch(string name, string meaning, Func<T, bool> get, Func<T, bool, T> set) => Switch(name, meaning, set) with { Default = get(defaults) };

    private protected StoreOption Count(string name, int min, int max, string meaning, Func<T, int> get, Func<T, int, T> set) =>
        Option(name, new CountValue(min, max), meaning, set) with { Default = get(defaults) };

    private protected StoreOption Size(string name, long min, long max, string meaning, Func<T, long> get, Func<T, long, T> set) =>
        Option(name, new SizeValue(min, max), meaning, set) with { Default = get(defaults) };

    private protected StoreOption Duration(string name, TimeSpan min, string meaning, Func<T, TimeSpan> get, Func<T, TimeSpan, T> set) =>
        Option(name, new DurationValue(min), meaning, set) with { Default = get(defaults) };

    private protected static StoreOption Option<TValue>(string name, OptionValue value, string meaning, Func<T, TValue, T> set) =>
        new(name, value, meaning) { Set = (options, given) => set((T)options, (TValue)given) };
}
