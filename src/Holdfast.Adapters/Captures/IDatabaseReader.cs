using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Captures;

/// <summary>Reads one state of a database.</summary>
internal interface IDatabaseReader : IContentReader
{
    /// <summary>Makes reading fail at its end if the database is damaged. Called before the first read.</summary>
    void RequireIntact();
}
