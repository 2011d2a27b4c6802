using Holdfast.Adapters.Files.Portable;
using Holdfast.Engine.Model;
using static Holdfast.Adapters.Stores.ProbeResults;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Tells people what a file system keeps of their files, and what comes back only with a restore.</summary>
internal static class TraitFindings
{
    private const long Second = 1_000_000_000;

    /// <summary>One finding for each difference from a file system of Linux.</summary>
    public static IEnumerable<Finding> Of(FileSystemTraits traits, Fidelity fidelity)
    {
        yield return traits.Exchanges ? Fine("replace", "replaces files in one step")
            : Fine("replace", traits.HasHardLinks ? "replaces files in one step. A version that another program saves in the same moment can be lost"
                : "a file is missing for a moment while it is replaced; after an interruption the next run completes it");
        if (!traits.KeepsModes)
        {
            yield return Lacks("modes", "does not keep owners and permissions: everybody who can open the disk can read the copies. A restore sets them as they were in the source",
                "encrypt the store if others can get hold of the disk (docs/stores/encryption.md)");
        }
        else if (!fidelity.Owner) yield return Fine("owners", "does not keep owners, or this user may not set them. A restore as root sets them as they were in the source");
        if (traits.MapsLinks) yield return Fine("links", "has no symbolic links: they are stored as files ending in '‛link', and are links again after a restore");
        if (!fidelity.HardLinks) yield return Fine("hard-links", "has no hard links: each name of a file gets a copy");
        if (traits.MapsNames) yield return Fine("names", "does not take all names: characters such as : and ? are stored as similar ones, and return with a restore");
        if (!traits.IsCaseSensitive) yield return Fine("case", "does not distinguish upper and lower case: of names that differ only in case, all but the first are stored with the ending '‛case'");
        if (traits.TimeGrain == 0) yield return Lacks("times", "does not keep modification times", null);
        else if (traits.TimeGrain > 1) yield return Fine("times", $"keeps modification times in steps of {Steps(traits.TimeGrain)}");
        if (traits.MaxFileSize < long.MaxValue) yield return Lacks("size", "takes files of less than 4 GiB: larger ones are reported, and everything else is copied", "format the disk as exFAT, or exclude these files");
    }

    private static string Steps(long grain) => grain >= Second ? $"{grain / Second} s" : grain >= Second / 1000 ? $"{grain * 1000 / Second} ms" : $"{grain} ns";
}
