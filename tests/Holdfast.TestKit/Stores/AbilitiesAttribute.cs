using System.Reflection;

namespace Holdfast.TestKit.Stores;

/// <summary>
/// Declares the abilities of the store that a subclass of <see cref="StoreContract"/> opens. They select its tests, and
/// one test compares them with the real ones.
/// </summary>
/// <param name="always">The abilities for every user.</param>
[AttributeUsage(AttributeTargets.Class)]
public sealed class AbilitiesAttribute(Ability always) : Attribute
{
    /// <summary>A second, for <see cref="MtimeGrain"/>.</summary>
    public const long Second = 1_000_000_000;

    public Ability Always { get; } = always;

    /// <summary>Further abilities if the tests run as root.</summary>
    public Ability AsRoot { get; init; }

    /// <summary>Further abilities if they do not. The class needs the trait <c>user=any</c> for their tests.</summary>
    public Ability AsOrdinaryUser { get; init; }

    /// <summary>Resolution of modification times in nanoseconds; 0 if they are not kept.</summary>
    public long MtimeGrain { get; init; } = 1;

    /// <summary>Maximum length of a name in bytes.</summary>
    public int LongestName { get; init; } = 255;

    /// <summary>Whether the composed and the decomposed form of a character are one name on the server.</summary>
    public bool NormalizesNames { get; init; }

    /// <summary>Whether it is a bucket in which an object cannot be below another one.</summary>
    public bool HasKeysAsFiles { get; init; }

    /// <summary>Whether the server gives directories times of its own.</summary>
    public bool SetsDirectoryTimes { get; init; }

    /// <summary>The declaration of a test class; an empty one if it has none.</summary>
    public static AbilitiesAttribute Of(Type testClass) =>
        testClass.GetCustomAttribute<AbilitiesAttribute>() ?? new(Ability.None);

    /// <summary>All abilities for root, or for an ordinary user.</summary>
    public Ability For(bool isRoot) =>
        Always | (isRoot ? AsRoot : AsOrdinaryUser) | (MtimeGrain == 1 ? Ability.NanosecondTimes : Ability.None);
}
