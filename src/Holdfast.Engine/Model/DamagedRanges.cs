namespace Holdfast.Engine.Model;

/// <summary>The parts of a file that a salvaging reader has replaced with zeros.</summary>
public sealed class DamagedRanges
{
    private readonly List<(long Start, long End)> _ranges = [];

    /// <summary>The ranges in order, each without its end.</summary>
    public IReadOnlyList<(long Start, long End)> Ranges => _ranges;

    /// <summary>Whether bytes outside the ranges can be wrong too.</summary>
    public bool HasUnlocated { get; set; }

    /// <summary>Whether the header of an encrypted file was repaired. Its chunks prove that they are intact.</summary>
    public bool HasRepairedHeader { get; set; }

    /// <summary>Adds a range that starts no earlier than the last one.</summary>
    public void Add(long start, long length)
    {
        if (_ranges is [.., var last] && start <= last.End)
            _ranges[^1] = (last.Start, Math.Max(last.End, start + length));
        else if (length > 0)
            _ranges.Add((start, start + length));
    }
}
