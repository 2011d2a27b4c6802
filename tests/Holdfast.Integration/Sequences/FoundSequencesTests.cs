namespace Holdfast.Integration.Sequences;

/// <summary>Sequences by which <see cref="SequenceTests"/> once found a fault, as short as it could make them.</summary>
public sealed class FoundSequencesTests
{
    private static readonly Dictionary<string, IReadOnlyList<Step>> All = new(StringComparer.Ordinal)
    {
        ["a hard link is renamed after an interrupted run"] =
        [
            new Steps.Write("n", "xxxxxxxx"),
            new Steps.HardLink("n", "A"),
            new Interrupt(492),
            new Steps.SetTime("n", 1134209178),
            new Steps.Rename("n", "d"),
            new Run(),
            new Recall(),
        ],
        ["a directory and another name of a file in it exchange names"] =
        [
            new Steps.Unpack("c", "c", 'y'),
            new Run(),
            new Steps.HardLink("c/c", "a"),
            new Steps.Rename("c", "a b"),
            new Steps.Rename("a", "c"),
            new Run(),
        ],
        ["a directory is deleted with the mount point in it"] =
        [
            new Steps.Unpack("b", "b", 'u'),
            new Steps.MoveIntoOwnName("b/a"),
            new Steps.Mount("b/a"),
            new Run(),
            new Steps.Unmount(),
            new Steps.Delete("b"),
            new Run(),
        ],
        ["a special file takes the place of a file whose disk is away"] =
        [
            new Steps.Unpack("n", "n", 'u'),
            new Steps.Mount("n"),
            new Steps.Write("n/c", "i"),
            new Run(),
            new Steps.Unmount(),
            new Steps.Become("n/c", Sort.Special, ""),
            new Run(),
        ],
        ["a file takes the place of a directory with the mount point in it"] =
        [
            new Steps.Unpack("b", "b", 'k'),
            new Steps.Become("b/c", Sort.Directory, "ppppp"),
            new Steps.Mount("b/c"),
            new Run(),
            new Steps.Unmount(),
            new Steps.Become("b", Sort.File, "cccccc"),
            new Run(),
        ],
        ["a directory with hard links moves into one that has a third name"] =
        [
            new Steps.Unpack("e", "e", 'e'),
            new Steps.Delete("e/b"),
            new Steps.HardLink("e/a", "e/b"),
            new Steps.HardLink("e/b", "n"),
            new Steps.MoveIntoOwnName("n"),
            new Run(),
            new Steps.Rename("e", "n/a"),
            new Run(),
        ],
        ["another file takes the place of a renamed one in the destination"] =
        [
            new Steps.Unpack("c", "c", 't'),
            new Run(),
            new Steps.Write("a", "ggg"),
            new Run(),
            new Steps.Rename("a", "b"),
            new Run(),
            new Steps.SaveThere("b", "their ddd"),
            new Steps.Rename("b", "a.b"),
            new Run(),
            new Recall(),
        ],
        ["another file takes the place of a renamed hard link in the destination"] =
        [
            new Steps.Write("c", "nn"),
            new Run(),
            new Steps.Become("n", Sort.File, "nnnnnn"),
            new Steps.HardLink("n", "b"),
            new Run(),
            new Steps.Become("n", Sort.Link, "tttt"),
            new Steps.Rename("b", "a"),
            new Run(),
            new Steps.SaveThere("a", "their ppppp"),
            new Steps.Delete("a"),
            new Run(),
            new Recall(),
            new Steps.Write("a", "aaaaaa"),
            new Run(),
            new Recall(),
        ],
        ["another file takes the place of a hard link after an interrupted run"] =
        [
            new Steps.Write("a b", "n"),
            new Steps.HardLink("a b", "a.b"),
            new Steps.Replace("a.b", 'd'),
            new Interrupt(447),
            new Steps.Rename("a.b", "a b"),
            new Run(),
            new Steps.HardLink("a b", "a.b"),
            new Steps.SaveThere("a b", "their iiii"),
            new Run(),
            new Recall(),
        ],
        ["a file is renamed while the clock is years ahead"] =
        [
            new Steps.Write("e", "jjjjjjj"),
            new Run(),
            new Steps.SetClock(3),
            new Steps.Rename("e", "n"),
            new Run(),
            new Steps.SetClock(-3),
            new Steps.Write("n", "ssssssss"),
            new Run(),
            new Recall(),
        ],
        ["a disk goes away after an interrupted run saved more of it"] =
        [
            new Steps.Unpack("A", "A", 'w'),
            new Steps.Mount("A"),
            new Steps.Write("A/c", "vvvv"),
            new Run(),
            new Steps.Replace("A/c", 'j'),
            new Interrupt(326),
            new Steps.Unmount(),
            new Run(),
            new Recall(),
        ],
        ["another file stands where the source has the directory of a disk that goes away"] =
        [
            new Steps.SaveThere("e", "their aaaa"),
            new Steps.Become("e", Sort.Directory, ""),
            new Steps.Become("e/in", Sort.Directory, ""),
            new Steps.Mount("e/in"),
            new Run(),
            new Steps.Unmount(),
            new Run(),
        ],
        ["a file and another name of a renamed one exchange names"] =
        [
            new Steps.Write("b", "zzzzzzzz"),
            new Run(),
            new Steps.Rename("b", "d"),
            new Steps.HardLink("d", "a.b"),
            new Steps.Write("a", "zzzzzzzz"),
            new Run(),
            new Steps.Exchange("a.b", "a"),
            new Steps.Rename("d", "e"),
            new Run(),
            new Recall(),
        ],
        ["others save a file under another name of a new one"] =
        [
            new Steps.Write("b", "aaaaaaaa"),
            new Steps.HardLink("b", "n"),
            new Steps.SaveThere("n", "their d"),
            new Steps.Write("b", "ccccccc"),
            new Run(),
        ],
        ["a hard link becomes a file of its own with the same content and another attribute"] =
        [
            new Steps.Write("a b", "xxxx"),
            new Steps.Replace("a b", 'v'),
            new Steps.HardLink("a b", "e"),
            new Run(),
            new Steps.Replace("e", 'v'),
            new Steps.SetColour("e", 2),
            new Run(),
        ],
        ["a disk goes away after an interrupted run met a directory in the place of another"] =
        [
            new Steps.Become("b", Sort.Directory, "ccccc"),
            new Steps.Mount("b"),
            new Steps.Unpack("b/b", "b/b", 'r'),
            new Run(),
            new Steps.Become("b/b", Sort.Directory, "yyyyyy"),
            new Interrupt(572),
            new Steps.Unmount(),
            new Run(),
            new Recall(),
        ],
        ["a file exchanges names with one that others saved in the destination"] =
        [
            new Steps.Write("b", "c"),
            new Steps.Write("a", "nnnn"),
            new Steps.SaveThere("b", "their vvv"),
            new Steps.Append("b", "qqqqqqqq"),
            new Run(),
            new Steps.Exchange("a", "b"),
            new Run(),
        ],
        ["a hard link is renamed, and its old name becomes one again"] =
        [
            new Steps.Write("e", "eeeeeeee"),
            new Steps.HardLink("e", "a"),
            new Run(),
            new Steps.Chmod("e", 384),
            new Steps.Rename("a", "d"),
            new Run(),
            new Steps.HardLink("e", "a"),
            new Run(),
        ],
        ["a hard link is added while others save a file under the first name"] =
        [
            new Steps.Become("e", Sort.Directory, "fff"),
            new Steps.HardLink("e/in", "n"),
            new Run(),
            new Steps.Append("n", "bbbbbbbb"),
            new Steps.SaveThere("e/in", "their bbb"),
            new Steps.HardLink("e/in", "e/b"),
            new Run(),
        ],
        ["a file is renamed, and the link in its place is deleted after an interrupted run"] =
        [
            new Steps.Become("n", Sort.Directory, ""),
            new Steps.Write("n/A", "nnnn"),
            new Run(),
            new Steps.MoveAndLink("n/A", "d"),
            new Interrupt(144),
            new Steps.Delete("n/A"),
            new Run(),
        ],
        ["one of three hard links is deleted, and the mode of the others changes"] =
        [
            new Steps.Write("a", "zzzz"),
            new Steps.HardLink("a", "b"),
            new Steps.HardLink("a", "c"),
            new Run(),
            new Steps.SetTime("a", 1262304000),
            new Run(),
            new Steps.Delete("c"),
            new Steps.Chmod("a", 384),
            new Run(),
        ],
        ["a hard link becomes a symbolic link while others of its names change"] =
        [
            new Steps.Write("a", "oooo"),
            new Steps.Rename("a", "a.b"),
            new Steps.HardLink("a.b", "A"),
            new Steps.SetTime("a.b", 1113225251),
            new Run(),
            new Steps.HardLink("a.b", "a b"),
            new Steps.SetTime("a b", 1249095272),
            new Steps.MoveAndLink("a.b", "c"),
            new Run(),
        ],
        ["others save another file under the new name of one that moved out of a directory"] =
        [
            new Steps.Unpack("a b", "a b", 'q'),
            new Steps.Rename("a b", "a.b"),
            new Run(),
            new Steps.Empty("a.b"),
            new Steps.Unpack("a.b/b", "a.b/b", 'l'),
            new Run(),
            new Steps.Rename("a.b/b/a", "a.b/a"),
            new Steps.SaveThere("a.b/a", "their lllllll"),
            new Run(),
            new Recall(),
        ],
        ["a deleted file that the destination keeps comes back as a hard link"] =
        [
            new Steps.Unpack("a.b", "a.b", 'a'),
            new Steps.HardLink("a.b/c", "a b"),
            new Steps.Rename("a.b/b", "a"),
            new Run(),
            new Steps.Rename("a", "a b"),
            new Run(),
            new Steps.HardLink("a b", "a"),
            new Run(),
        ],
        ["a renamed file gets its old name back as a hard link"] =
        [
            new Steps.Write("a.b", "kkkk"),
            new Run(),
            new Steps.Rename("a.b", "d"),
            new Run(),
            new Steps.HardLink("d", "a.b"),
            new Run(),
        ],
        ["a directory is emptied after an interrupted run moved a file into it"] =
        [
            new Steps.Write("a.b", "ffffff"),
            new Run(),
            new Steps.HardLink("a.b", "\u00ffn"),
            new Steps.Unpack("e", "e", 'y'),
            new Steps.Rename("a.b", "e/b"),
            new Interrupt(218),
            new Steps.Empty("e"),
            new Run(),
        ],
        ["a hard link is deleted and another one made before an interrupted run"] =
        [
            new Steps.Write("\u00ffn", "iii"),
            new Steps.Rename("\u00ffn", "a b"),
            new Steps.Write("\u00ffn", "vvvvvvv"),
            new Steps.Write("A", "gggg"),
            new Steps.Rename("\u00ffn", "d"),
            new Steps.Rename("A", "\u00ffn"),
            new Steps.HardLink("a b", "a"),
            new Steps.Write("a b", "aaaa"),
            new Run(),
            new Steps.Chmod("\u00ffn", 384),
            new Steps.SetColour("a b", 1),
            new Steps.HardLink("a b", "a.b"),
            new Steps.SaveThere("theirs", "their k"),
            new Steps.Write("e", "aa"),
            new Steps.Become("d", Sort.Link, "xxxxx"),
            new Steps.Delete("a"),
            new Interrupt(311),
            new Run(),
        ],
        ["a disk returns to the directory above the one where it was mounted last"] =
        [
            new Steps.Unpack("A", "A", 'b'),
            new Steps.Mount("A"),
            new Run(),
            new Steps.Unmount(),
            new Steps.MoveIntoOwnName("A/c"),
            new Steps.Mount("A/c"),
            new Run(),
            new Steps.Write("A/c/c", "wwwwww"),
            new Steps.MoveIntoOwnName("A/c/c"),
            new Steps.Unmount(),
            new Steps.Mount("A"),
            new Run(),
        ],
        ["a file leaves a directory that an interrupted run finished"] =
        [
            new Steps.Write("c", "wwwww"),
            new Steps.Unpack("A", "A", 'i'),
            new Steps.Write("A/a b", "gggggggg"),
            new Interrupt(275),
            new Steps.Rename("A/b", "e"),
            new Run(),
        ],
        ["a file returns to its old name as a hard link after two interrupted runs"] =
        [
            new Steps.Write("a b", "bbb"),
            new Steps.Rename("a b", "a.b"),
            new Run(),
            new Steps.Replace("a.b", 'p'),
            new Steps.Rename("a.b", "a"),
            new Interrupt(188),
            new Steps.Rename("a", "a.b"),
            new Interrupt(304),
            new Steps.HardLink("a.b", "a"),
            new Run(),
        ],
        ["a file moves into its own name on a disk that goes away"] =
        [
            new Steps.Become("\u00ffn", Sort.Directory, "iiiii"),
            new Steps.Mount("\u00ffn"),
            new Steps.Write("\u00ffn/c", "aaa"),
            new Run(),
            new Steps.MoveIntoOwnName("\u00ffn/c"),
            new Interrupt(565),
            new Steps.Unmount(),
            new Run(),
            new Recall(),
        ],
        ["a file that left a directory gets a hard link after others took its new name"] =
        [
            new Steps.SaveThere("c", "their kkkk"),
            new Steps.Unpack("b", "b", 'i'),
            new Run(),
            new Steps.Rename("b/c", "c"),
            new Run(),
            new Steps.HardLink("c", "a b"),
            new Run(),
        ],
        ["a file returns as it was after others took its name"] =
        [
            new Steps.Become("d", Sort.Directory, "ll"),
            new Steps.Write("a", "d"),
            new Steps.HardLink("a", "d/b"),
            new Run(),
            new Steps.Rename("a", "d/e"),
            new Steps.Rename("d", "\u00ffn"),
            new Run(),
            new Steps.HardLink("\u00ffn/b", "a"),
            new Steps.SaveThere("a", "their nnnn"),
            new Run(),
            new Recall(),
        ],
        ["the release of a directory that had a special file is unpacked under another name"] =
        [
            new Steps.Unpack("a b", "a b", 'q'),
            new Run(),
            new Steps.Become("a b/b", Sort.Special, "ffffff"),
            new Run(),
            new Steps.Unpack("a b", "e", 'q'),
            new Run(),
        ],
        ["a hard link of an interrupted run becomes an equal file of its own"] =
        [
            new Steps.Write("c", "aa"),
            new Run(),
            new Steps.HardLink("c", "a"),
            new Steps.Rename("a", "a.b"),
            new Interrupt(203),
            new Steps.Rename("c", "A"),
            new Steps.Replace("a.b", 'a'),
            new Run(),
        ],
        ["two disks that were filled alike hold hard links"] =
        [
            .. Linked("r"),
            new Steps.Become("m", Sort.Directory, ""),
            new Steps.Mount("m"),
            .. Linked("m/r"),
            new Run(),
            .. Enumerable.Range(1, 9).Select(i => new Steps.HardLink($"r1/{i}", $"r1/{i}-late")),
            new Run(),
        ],
        ["a directory moves while the clock is ahead, and a disk is mounted on it"] =
        [
            new Steps.Unpack("a.b", "a.b", 'k'),
            new Run(),
            new Steps.MoveAndLink("a.b", "\u00ffn"),
            new Steps.SetClock(3),
            new Run(),
            new Steps.Mount("\u00ffn"),
            new Run(),
            new Steps.SetClock(-3),
            new Run(),
            new Steps.Write("\u00ffn/b", "nnnnnnnn"),
            new Run(),
            new Recall(),
        ],
        ["a file of a directory that moved into itself becomes a hard link in its old place"] =
        [
            new Steps.Write("c", "www"),
            new Steps.MoveIntoOwnName("c"),
            new Steps.Write("c/a b", "ppp"),
            new Run(),
            new Steps.MoveIntoOwnName("c"),
            new Run(),
            new Steps.HardLink("c/c/a b", "c/a b"),
            new Run(),
        ],
    };

    // Several directories, because their files' inode numbers are near their own.
    private static IEnumerable<Step> Linked(string name) => Enumerable.Range(1, 6).SelectMany(directory => Enumerable.Range(1, 9)
        .SelectMany(file => new Step[] { new Steps.Write($"{name}{directory}/{file}", $"{name} {directory} {file}"), new Steps.HardLink($"{name}{directory}/{file}", $"{name}{directory}/{file}-too") })
        .Prepend(new Steps.Become($"{name}{directory}", Sort.Directory, "")));

    public static TheoryData<string> Names => [.. All.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    [Trait("lane", "slow")]
    public async Task Arrives(string name)
    {
        var steps = All[name];
        using var ground = new SequenceFileSystems();
        using var bench = ground.NewFixture(JobRules.All);
        Assert.SkipUnless(bench.IsRoot || !steps.Any(step => step is Steps.Mount), "mounting needs root");
        var sequence = new Sequence(bench, JobRules.All);
        foreach (var step in steps) Assert.Empty(await sequence.DoAsync(step, TestContext.Current.CancellationToken));
    }
}
