using System.Buffers;
using System.Security.Cryptography;
using Holdfast.Engine.Model;
using Holdfast.Engine.Scanning;

namespace Holdfast.Adapters.Files;

/// <summary>Packs the files of one directory after another. Each group holds files that follow one another in canonical order.</summary>
internal sealed class FilePacker
{
    private const int DefaultLength = 16 << 10;
    private const int KeptLength = 1 << 20;

    // Larger arrays would be collected rarely, and a changed file unpacks its whole group.
    private const int MaxGroupSize = 512;

    // For fewer files, a row in the state and two hashes save little (an estimate).
    private const int FewestInGroup = 4;
    private ArrayBufferWriter<byte> _records = new(DefaultLength);
    private readonly List<(int Start, int Length)> _places = [];
    private bool _isSorted = true;

    /// <summary>Number of files since the last directory.</summary>
    public int Count => _places.Count;

    /// <summary>Begins with a directory.</summary>
    public void Begin()
    {
        if (_records.Capacity > KeptLength) _records = new ArrayBufferWriter<byte>(DefaultLength);
        else _records.ResetWrittenCount();
        _places.Clear();
        _isSorted = true;
    }

    /// <summary>Adds a file.</summary>
    public void Add(in StatX file, ReadOnlySpan<byte> name, ReadOnlySpan<byte> target)
    {
        var start = _records.WrittenCount;
        if (_isSorted && _places.Count > 0) _isSorted = NameAt(_places[^1]).SequenceCompareTo(name) < 0;
        EntryRecord.Write(_records, file, name, target);
        _places.Add((start, _records.WrittenCount - start));
    }

    /// <summary>Takes out the files as entries.</summary>
    public void UnpackTo(List<Entry> found, TreePath directory)
    {
        foreach (var place in _places) found.Add(EntryAt(place, directory));
        Begin();
    }

    /// <summary>Takes out the files, packed, between the other entries of the directory.</summary>
    /// <param name="others">The other entries, in canonical order.</param>
    /// <param name="directory">The directory.</param>
    public List<Listed<Entry>> PackBetween(List<Entry> others, TreePath directory)
    {
        if (!_isSorted) _places.Sort((left, right) => NameAt(left).SequenceCompareTo(NameAt(right)));
        var items = new List<Listed<Entry>>((others.Count * 2) + 1);
        var next = 0;
        foreach (var other in others)
        {
            var first = next;
            while (next < _places.Count && CanonicalOrder.Compare(NameAt(_places[next]), false, other.Path.Name, other.IsDirectory) < 0) next++;
            AddGroups(first, next);
            items.Add(new Listed<Entry>(other));
        }
        AddGroups(next, _places.Count);
        return items;

        void AddGroups(int from, int end)
        {
            for (; end - from >= FewestInGroup; from = Math.Min(end, from + MaxGroupSize)) items.Add(new Listed<Entry>(null, Pack(from, Math.Min(end, from + MaxGroupSize), directory)));
            for (; from < end; from++) items.Add(new Listed<Entry>(EntryAt(_places[from], directory)));
        }
    }

    private Records Pack(int first, int end, TreePath directory)
    {
        var length = 0;
        for (var i = first; i < end; i++) length += _places[i].Length;
        var records = GC.AllocateUninitializedArray<byte>(length);
        if (_isSorted) _records.WrittenSpan.Slice(_places[first].Start, length).CopyTo(records);
        else
        {
            var written = 0;
            for (var i = first; i < end; written += _places[i++].Length) RecordAt(_places[i]).CopyTo(records.AsSpan(written));
        }
        return new Records(records, end - first, directory);
    }

    private Entry EntryAt((int Start, int Length) place, TreePath directory) => EntryRecord.Read(RecordAt(place), directory.Child(NameAt(place)));

    private ReadOnlySpan<byte> RecordAt((int Start, int Length) place) => _records.WrittenSpan.Slice(place.Start, place.Length);

    private ReadOnlySpan<byte> NameAt((int Start, int Length) place) => EntryRecord.Name(RecordAt(place));

    /// <summary>Files as records that follow one another.</summary>
    private sealed class Records(byte[] records, int count, TreePath directory) : PackedFiles
    {
        // Files that were settled under another version are compared one by one again. 1: their ACLs were checked.
        private const byte DigestVersion = 1;

        public override int Count => count;

        public override TreePath First => directory.Child(EntryRecord.Name(records));

        public override IEnumerable<Entry> Links => Read(onlyLinks: true);

        public override byte[] ComputeDigest()
        {
            var digest = SHA256.HashData(records);
            digest[0] ^= DigestVersion;
            return digest;
        }

        public override ValueTask<List<Entry>> UnpackAsync(CancellationToken cancellation) => ValueTask.FromResult(Read(onlyLinks: false));

        private List<Entry> Read(bool onlyLinks)
        {
            var entries = new List<Entry>(onlyLinks ? 0 : count);
            var rest = records.AsSpan();
            while (!rest.IsEmpty)
            {
                var record = rest[..EntryRecord.Length(rest)];
                if (!onlyLinks || EntryRecord.IsLink(record)) entries.Add(EntryRecord.Read(record, directory.Child(EntryRecord.Name(record))));
                rest = rest[record.Length..];
            }
            return entries;
        }
    }
}
