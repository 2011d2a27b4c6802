namespace Holdfast.Engine.Model;

/// <summary>The flags of <c>chattr</c> that are recorded, with the values that Linux gives them.</summary>
[Flags]
public enum FileFlags
{
    /// <summary>No flag.</summary>
    None = 0,

    /// <summary><c>+i</c>: nobody can change, rename or remove the entry.</summary>
    Immutable = 0x10,

    /// <summary><c>+a</c>: content can only be added.</summary>
    AppendOnly = 0x20,

    /// <summary><c>+d</c>: some backup programs leave the entry out.</summary>
    NoDump = 0x40,

    /// <summary>All that are recorded.</summary>
    All = Immutable | AppendOnly | NoDump,
}
