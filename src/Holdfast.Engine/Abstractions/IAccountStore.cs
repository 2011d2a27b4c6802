using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>A store whose owners and groups are accounts with names.</summary>
public interface IAccountStore
{
    /// <summary>The name of a user or group; null if the number has none.</summary>
    /// <exception cref="IOException">The system could not be asked.</exception>
    string? NameOf(int id, bool isGroup);

    /// <summary>The number of a user or group; null if there is none of that name.</summary>
    /// <exception cref="IOException">The system could not be asked.</exception>
    int? IdOf(string name, bool isGroup);

    /// <summary>The directories above a path of this machine, as far as they can be examined.</summary>
    /// <remarks>The mode of one with an access control list gives nobody more than the list.</remarks>
    IEnumerable<(string Path, FilePermissions Access)> DirectoriesAbove(string path);
}
