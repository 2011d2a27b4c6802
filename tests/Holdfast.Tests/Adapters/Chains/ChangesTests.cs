using Holdfast.Adapters.Chains;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Adapters.Chains;

/// <summary>Versions that are stored as changes are read as they were, or not at all.</summary>
public sealed class ChangesTests : IDisposable
{
    private const int Seed = 20_260_101;
    private readonly TempDirectory _directory = TempDirectory.InMemory();
    private int _files;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Each_version_of_a_file_that_was_edited_at_random_is_read_as_it_was()
    {
        for (var round = 0; round < 20; round++)
        {
            var random = new Random(Seed + round);
            var versions = Versions(random, random.Next(2, 12));
            var files = Store(versions);
            for (var i = 0; i < versions.Count; i++)
                Assert.True(
                    Read(files, i, random.Next(1, 300_000)).AsSpan().SequenceEqual(versions[i]),
                    $"round {round}, version {i} of {versions.Count}"
                );
        }
    }

    [Fact]
    public void Versions_are_read_as_they_were_after_others_between_them_were_removed()
    {
        for (var round = 0; round < 20; round++)
        {
            var random = new Random(Seed + round);
            var versions = Versions(random, 10);
            var files = Store(versions);
            while (versions.Count > 2)
            {
                var removed = random.Next(1, versions.Count - 1);
                var merged = Name();
                using (var version = Open(files[removed - 1]))
                using (var next = Open(files[removed]))
                using (var file = Create(merged))
                    ChangesEncoder.Merge(
                        version,
                        next,
                        new ChangesWriter(LinuxSystemCalls.Instance, file, version.Header.Entry),
                        Cancellation
                    );
                files[removed - 1] = merged;
                // Whoever stopped here finds both, and each version is still right.
                for (var i = 0; i < versions.Count; i++)
                    Assert.True(
                        Read(files, i, 100_000).AsSpan().SequenceEqual(versions[i]),
                        $"round {round}, version {i} before {removed} was removed"
                    );
                versions.RemoveAt(removed);
                files.RemoveAt(removed);
                for (var i = 0; i < versions.Count; i++)
                    Assert.True(
                        Read(files, i, 100_000).AsSpan().SequenceEqual(versions[i]),
                        $"round {round}, version {i} after {removed} was removed"
                    );
            }
        }
    }

    [Fact]
    public void A_damaged_or_shortened_file_is_an_error_and_never_another_content()
    {
        var random = new Random(Seed);
        var versions = Versions(random, 3);
        var files = Store(versions);
        var original = File.ReadAllBytes(files[0]);
        for (var round = 0; round < 500; round++)
        {
            var damaged = original.ToArray();
            if (round % 4 == 0)
                damaged = damaged[..random.Next(damaged.Length)];
            else
                damaged[random.Next(round % 2 == 0 ? Math.Min(200, damaged.Length) : damaged.Length)] ^= (byte)(
                    1 << random.Next(8)
                );
            File.WriteAllBytes(files[0], damaged);
            try
            {
                Assert.True(
                    Read(files, 0, 100_000).AsSpan().SequenceEqual(versions[0]),
                    $"round {round} reads another content"
                );
            }
            catch (InvalidDataException)
            { /* that is right */
            }
        }
    }

    [Fact]
    public void Metadata_is_kept_with_a_version()
    {
        var attributes = Xattrs.None.Values.Add("user.note", [1, 2, 3]).Add("user.empty", []);
        var entry = new Entry
        {
            Path = TreePath.From("x"),
            Kind = EntryKind.File,
            Size = 5,
            Allocated = 4096,
            Mode = Modes.O644,
            Uid = 7,
            Gid = 8,
            Mtime = 123_456_789_012,
            Links = 1,
            Xattrs = new Xattrs(attributes),
        };
        var name = Name();
        using (var file = Create(name))
            new ChangesWriter(LinuxSystemCalls.Instance, file, entry).Finish(new byte[16]);
        using var read = Open(name);
        Assert.Equal(
            entry with
            {
                Path = read.Header.Entry.Path,
                Xattrs = null,
            },
            read.Header.Entry with
            {
                Xattrs = null,
            }
        );
        Assert.Equal([1, 2, 3], read.Header.Entry.Xattrs!.Values["user.note"]);
        Assert.Empty(read.Header.Entry.Xattrs.Values["user.empty"]);
    }

    [Fact]
    public void A_format_of_a_newer_program_is_refused()
    {
        var files = Store(Versions(new Random(Seed), 2));
        var newer = File.ReadAllBytes(files[0]);
        newer[8]++;
        File.WriteAllBytes(files[0], newer);
        Assert.Contains(
            "use a newer Holdfast",
            Assert.Throws<InvalidDataException>(() => Read(files, 0, 100)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_line_that_was_added_and_a_page_that_changed_take_hardly_any_space()
    {
        var random = new Random(Seed);
        var database = new byte[1_000_000];
        random.NextBytes(database);
        var page = database.ToArray();
        random.NextBytes(page.AsSpan(409_600, 700));
        byte[] log = [.. page, .. "one more line\n"u8];
        var files = Store([database, page, log]);
        Assert.InRange(new FileInfo(files[0]).Length, 700, 900);
        Assert.InRange(new FileInfo(files[1]).Length, 64, 120);
    }

    // Each has something replaced, added, cut off, cleared or moved.
    private static List<byte[]> Versions(Random random, int count)
    {
        var content = new byte[random.Next(0, 200_000)];
        random.NextBytes(content);
        var versions = new List<byte[]> { content };
        while (versions.Count < count)
        {
            content = [.. content];
            for (var edits = random.Next(0, 12); edits > 0; edits--)
            {
                var from = random.Next(content.Length + 1);
                var part = content.AsSpan(
                    from,
                    Math.Min(content.Length - from, random.Next(random.Next(2) == 0 ? 40 : 50_000))
                );
                switch (random.Next(6))
                {
                    case 0 or 1:
                        random.NextBytes(part);
                        break;
                    case 2:
                        part.Clear();
                        break;
                    case 3:
                        content =
                        [
                            .. content,
                            .. versions[0].AsSpan(0, Math.Min(versions[0].Length, random.Next(30_000))),
                        ];
                        break;
                    case 4:
                        content = content[..random.Next(content.Length + 1)];
                        break;
                    default:
                        content = [.. content, .. new byte[random.Next(9_000)]];
                        break;
                }
            }
            versions.Add(content);
        }
        return versions;
    }

    // The last is stored whole.
    private List<string> Store(List<byte[]> versions)
    {
        var files = new List<string>();
        foreach (var version in versions)
        {
            files.Add(Name());
            File.WriteAllBytes(files[^1], version);
        }
        for (var i = versions.Count - 2; i >= 0; i--)
        {
            var changes = Name();
            using var version = Whole(files[i], []);
            using var next = Content(files, i + 1);
            using var file = Create(changes);
            var entry = new Entry
            {
                Path = TreePath.From("x"),
                Kind = EntryKind.File,
                Size = version.Size,
            };
            Assert.NotNull(
                ChangesEncoder.Compare(
                    version,
                    next,
                    new ChangesWriter(LinuxSystemCalls.Instance, file, entry),
                    long.MaxValue,
                    Cancellation
                )
            );
            files[i] = changes;
        }
        return files;
    }

    private static byte[] Read(List<string> files, int at, int step)
    {
        using var content = Content(files, at);
        using var all = new MemoryStream();
        var buffer = new byte[step];
        for (var length = content.Read(buffer); length > 0; length = content.Read(buffer))
            all.Write(buffer, 0, length);
        var read = all.ToArray();
        using var own = at < files.Count - 1 ? Open(files[at]) : null;
        if (own is not null && !System.IO.Hashing.XxHash128.Hash(read).AsSpan().SequenceEqual(own.Header.Hash.Span))
            throw new InvalidDataException("another content");
        return read;
    }

    private static ChangedContent Content(List<string> files, int at) =>
        Whole(files[^1], [.. files[at..^1].Select(Open)]);

    private static ChangedContent Whole(string file, IReadOnlyList<ChangesReader> changes) =>
        new(LinuxSystemCalls.Instance, OpenFile(file), new FileInfo(file).Length, changes, TreePath.From("x"));

    private static ChangesReader Open(string file) =>
        ChangesReader.Open(LinuxSystemCalls.Instance, OpenFile(file), TreePath.From("x"));

    private static Descriptor OpenFile(string file) => Open(file, OpenFlags.ReadOnly);

    private static Descriptor Create(string file) => Open(file, OpenFlags.WriteOnly | OpenFlags.Create);

    private static Descriptor Open(string file, ulong flags) =>
        new(
            LinuxSystemCalls.Instance,
            SystemCallException.Check(
                LinuxSystemCalls.Instance.OpenAt2(
                    At.WorkingDirectory,
                    System.Text.Encoding.UTF8.GetBytes(file),
                    new OpenHow
                    {
                        Flags = flags | OpenFlags.CloseOnExec,
                        Mode = (flags & OpenFlags.Create) != 0 ? 0x180UL : 0,
                    }
                ),
                "openat2",
                TreePath.Root
            )
        );

    private string Name() => Path.Combine(_directory.Path, $"{++_files}");
}
