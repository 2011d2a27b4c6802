namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>A listing with its positions in the feeds of changes. With both, changes can be followed without listing again.</summary>
/// <param name="Tree">The listing. It contains all changes before the cursor.</param>
/// <param name="Cursor">The next positions, see <see cref="DriveFeeds.Cursor"/>.</param>
/// <param name="Listed">When everything was last listed.</param>
/// <param name="Overlapped">When recently modified files were last listed again, regardless of the feed.</param>
internal sealed record DriveCheckpoint(DriveTree Tree, string Cursor, DateTimeOffset Listed, DateTimeOffset Overlapped)
{
    /// <summary>See <see cref="ResourceKeys.Known"/>.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Keys { get; init; } = [];
}
