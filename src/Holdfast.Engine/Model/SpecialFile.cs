using System.Globalization;
using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>
/// A FIFO or a device. <see cref="Entry.Target"/> describes it in the words of <c>mknod</c>: <c>p</c>, <c>c 1 3</c> or
/// <c>b 8 0</c>. Sockets have no description: their programs create them anew.
/// </summary>
/// <param name="Type"><c>p</c>, <c>c</c> or <c>b</c>.</param>
/// <param name="Major">Major number of a device.</param>
/// <param name="Minor">Minor number of a device.</param>
public readonly record struct SpecialFile(char Type, uint Major, uint Minor)
{
    /// <summary>A FIFO.</summary>
    public static SpecialFile Fifo { get; } = new('p', 0, 0);

    /// <summary>Whether it gives access to a device. <c>c 0 0</c> only marks a deleted file in an overlay.</summary>
    public bool IsDevice => this is not ({ Type: 'p' } or ('c', 0, 0));

    /// <summary>
    /// Whether it can give its users access that they lack. Everybody may use null, zero, full, random, urandom and tty.
    /// </summary>
    public bool IsPrivileged => IsDevice && this is not (('c', 1, 3 or 5 or 7 or 8 or 9) or ('c', 5, 0));

    /// <summary>What an entry describes; null for files, directories, links and sockets.</summary>
    public static SpecialFile? Of(Entry? entry) =>
        entry is not { Kind: EntryKind.Special }
            ? null
            : Encoding.ASCII.GetString(entry.Target.Span).Split(' ') switch
            {
                ["p"] => Fifo,
                [("c" or "b") and var type, var first, var second]
                    when uint.TryParse(first, CultureInfo.InvariantCulture, out var major)
                        && uint.TryParse(second, CultureInfo.InvariantCulture, out var minor) => new SpecialFile(
                    type[0],
                    major,
                    minor
                ),
                _ => null,
            };

    /// <summary>The description for <see cref="Entry.Target"/>.</summary>
    public byte[] ToTarget() => Encoding.ASCII.GetBytes(ToString());

    /// <inheritdoc/>
    public override string ToString() =>
        Type == 'p' ? "p" : string.Create(CultureInfo.InvariantCulture, $"{Type} {Major} {Minor}");
}
