namespace Holdfast.Engine.Model;

/// <summary>How a store encrypts its files before they are sent.</summary>
/// <param name="Key">Id of the key that encrypts new files.</param>
/// <param name="HidesNames">Whether names are encrypted too.</param>
/// <param name="StoredPath">Returns the path under which an entry is stored.</param>
public sealed record FileEncryption(string Key, bool HidesNames, Func<TreePath, TreePath> StoredPath);
