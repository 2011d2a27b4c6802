namespace Holdfast.Engine.Model;

/// <summary>Who changes stores: this machine, as others are told of it.</summary>
/// <param name="Machine">Its id, the same for as long as the machine is the same; says nothing else of it.</param>
/// <param name="Host">Its name, for people.</param>
public sealed record Installation(string Machine, string Host)
{
    /// <summary>The status time of the file with its id, which no copy of that file has; 0 if it is unknown.</summary>
    public long IdWritten { get; init; }

    /// <summary>Whether another one has the same id and name.</summary>
    public bool IsAlike(Installation? other) => Machine == other?.Machine && Host == other.Host;

    /// <summary>Whether another one with the same id is the same system, and not restored from it.</summary>
    public bool IsSameSystem(Installation other) => IdWritten == 0 ? IsAlike(other) : IdWritten == other.IdWritten;
}
