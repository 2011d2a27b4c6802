using System.Buffers;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Model;

public sealed class SearchTermsTests
{
    [Theory]
    [InlineData("übersicht", "a/Übersicht Miete.txt")]
    [InlineData("ÜBERSICHT", "a/U\u0308bersicht.txt")]
    [InlineData("ubersicht", "a/Übersicht.txt")]
    [InlineData("STRASSE", "Straße.pdf")]
    [InlineData("договор", "ДОГОВОР.pdf")]
    [InlineData("οδός", "ΟΔΟΣ.txt")]
    [InlineData("ısparta istanbul", "İSTANBUL/ISPARTA")]
    [InlineData("보고서", "\u1107\u1169\u1100\u1169\u1109\u1165.hwp")]
    [InlineData("ガイド", "ｶﾞｲﾄﾞ.txt")]
    [InlineData("file 2024", "ﬁle ２０２４")]
    [InlineData("miete 2019", "2019/Übersicht Miete.txt")]
    [InlineData("\"sicht miete\"", "Übersicht Miete.txt")]
    [InlineData("*.MD notes", "notes/a/read.md")]
    [InlineData("д?говор.*", "a/Договор.pdf")]
    [InlineData("*.[ch]", "src/main.c")]
    [InlineData("src/*.c", "project/src/main.c")]
    [InlineData("rep*", "a/reports/")]
    [InlineData("[draft]", "thesis [draft].odt")]
    [InlineData("a[b", "a[b")]
    [InlineData("", "anything")]
    public void A_search_finds_a_path_and_so_does_the_test_of_its_block(string search, string path)
    {
        var (terms, bytes, folded) = (
            new SearchTerms(search),
            Encoding.UTF8.GetBytes(path),
            new ArrayBufferWriter<byte>()
        );
        NameFolding.Append(bytes, folded);

        Assert.True(terms.Matches(bytes));
        Assert.True(terms.MayMatchIn(folded.WrittenSpan));
    }

    [Theory]
    [InlineData("miete 2020", "2019/Miete.txt")]
    [InlineData("\"miete übersicht\"", "Übersicht Miete.txt")]
    [InlineData("*.md", "read.mdx")]
    [InlineData("*.md", "notes.md/picture.png")]
    [InlineData("src/*.c", "src/deep/main.c")]
    [InlineData("a/b", "a／b")]
    public void A_search_does_not_find_other_paths(string search, string path) =>
        Assert.False(new SearchTerms(search).Matches(Encoding.UTF8.GetBytes(path)));

    [Fact]
    public void The_text_in_a_name_that_is_not_UTF_8_is_found() =>
        Assert.True(new SearchTerms("bericht ü").Matches([0xFF, .. "BERICHT"u8, 0xC3, .. "Ü"u8]));
}
