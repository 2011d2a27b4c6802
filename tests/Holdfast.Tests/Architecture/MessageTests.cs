using System.Text.RegularExpressions;

namespace Holdfast.Tests.Architecture;

/// <summary>
/// No decision depends on the text of a message. Messages are recognized by the names of variables, properties and
/// columns. Two messages may be compared with each other, so that the same is not reported twice.
/// </summary>
public sealed partial class MessageTests
{
    private const string Words = "message|reason|detail|why|summary|problem|advice|cause|sentence|trouble";

    // Most things that are called "error" are numbers or exceptions, so these only count beside an operation on text.
    private const string Message = $@"\b\w*(?i:{Words})\b";
    private const string MessageOrError = $@"\b\w*(?i:{Words}|error)\b";
    private const string Property = $@"\b(?=[A-Z]){Message}";
    private const string Owner = @"(?:\w+[?!]?\.)*";
    private const string Equal = @"\s*[!=]==?\s*";
    private const string Literal = @"\$?(?:""[^""]|'[^']|`[^`])";
    private const string NoText = $@"(?:null|undefined|RunReasons)\b|""""|{Owner}{MessageOrError}(?![(.])";
    private const string Column = $@"\b(?:\w+\.)?(?:{Words}|error)\b";

    /// <summary>Files that classify the errors of another program, which has no codes for them.</summary>
    private static readonly string[] OfOtherPrograms =
    [
        "src/Holdfast.Adapters/Networking/ConnectionErrors.cs",
        "src/Holdfast.Adapters/SigningIn/GoogleOAuth.cs",
        "src/Holdfast.Adapters/Stores/GoogleDrive/",
        "src/Holdfast.Adapters/Stores/Rclone/",
        "src/Holdfast.Adapters/Stores/S3/AwsToolCredentials.cs",
        "src/Holdfast.Adapters/Stores/S3/S3Errors.cs",
        "src/Holdfast.Adapters/Stores/Sftp/SftpProtocol.cs",
        "src/Holdfast.Daemon/Jobs/StoreAccess/SignIns.cs",
    ];

    /// <summary>Single expressions that work with any wording.</summary>
    private static readonly string[] OfAnyWording =
    [
        // Two messages are compared: an acknowledged finding that comes back unchanged stays acknowledged.
        "src/Holdfast.State/FindingWriter.cs: AND message =",
        // The parts of a message are compared with each other, so that a repeated question stays short.
        "src/Holdfast.Engine/Running/RunResults.cs: message.Split(",
        // Layout: a message is divided at a colon, and a command line in it is shown as a button.
        "src/Holdfast.Web/src/formatting/messages.ts: .exec(message",
        "src/Holdfast.Web/src/formatting/repeated.ts: message.split(",
        "src/Holdfast.Web/src/pages/overview/StatusCard.tsx: summary.indexOf(",
    ];

    private static readonly string[] Exceptions = [.. OfOtherPrograms, .. OfAnyWording];

    private static readonly Lazy<string[]> Found = new(() =>
        [.. Sources().SelectMany(file => Comparisons(SourceModel.Read(file)).Select(code => $"{file}: {code}"))]
    );

    [Fact]
    public void No_decision_depends_on_the_text_of_a_message() =>
        SourceModel.Holds(
            "Decide by a type, such as RunReasons, StoreFault or the code of a finding, and make the message from it.",
            Found.Value.Where(found => !Exceptions.Any(place => IsIn(found, place)))
        );

    [Fact]
    public void Each_exception_is_still_needed() =>
        SourceModel.Holds(
            "An exception that is no longer needed is removed.",
            Exceptions.Where(place => !Found.Value.Any(found => IsIn(found, place)))
        );

    /// <summary>The places in a source where a message is searched or compared.</summary>
    internal static IEnumerable<string> Comparisons(string source)
    {
        // The expression is slow, so it only gets the lines with one of its words, and their neighbours.
        var lines = Comment().Replace(source, "").Split('\n');
        var hasWord = Array.ConvertAll(lines, Word().IsMatch);
        var near = lines.Select((line, i) => hasWord.Take(Math.Max(0, i - 1)..(i + 2)).Contains(true) ? line : ";");
        var code = string.Join('\n', near);
        return Comparison().Matches(code).Select(match => Space().Replace(match.Value, " "));
    }

    /// <summary>The sources of the product in C#, SQL and TypeScript. Migrations read what earlier versions wrote.</summary>
    internal static IEnumerable<string> Sources() =>
        SourceModel
            .Sources("src")
            .Concat(SourceModel.Files("*.sql", "src/Holdfast.State"))
            .Concat(SourceModel.Files("*.ts*", "src/Holdfast.Web/src"))
            .Where(file => !file.Contains("migrations/", StringComparison.Ordinal))
            .Where(file => !file.Contains(".test.", StringComparison.Ordinal));

    private static bool IsIn(string found, string place) => found.StartsWith(place, StringComparison.Ordinal);

    [GeneratedRegex(
        $$"""
            # searched or taken apart
              {{MessageOrError}} (?:\s*\?\?\s*""\))? (?:[?!]?\.(?i:ToLower|ToUpper|Trim|AsSpan)\w*\(\))* [?!]?\s*\.
                (?i:Contains|Includes|StartsWith|EndsWith|(?:Last)?IndexOf|Equals|Split|Match|Search) \(
            | \.(?:IsMatch|Match|Matches|Equals|Contains|test|exec|includes) \( {{Owner}} {{Message}} (?![(.])
            # compared with something that is no message
            | {{Message}} (?>{{Equal}}) (?!{{NoText}}) \S+
            | {{MessageOrError}} (?:{{Equal}}|\s+is\s+(?:not\s+)?) {{Literal}}
            | (?:\w["'`]|(?<![\w.])(?!RunReasons)[A-Z][\w.]*(?<!{{Message}})) {{Equal}} {{Owner}} {{Message}} (?![(.])
            # patterns
            | \.{{Property}} \s+ (?:switch|is\s+(?:not\s+)?(?!RunReasons)[A-Z])
            | [{,]\s* {{Owner}} {{Property}} :\s* (?:not\s+)? (?:{{Literal}}|(?!RunReasons)[A-Z])
            | \bswitch \s*\( {{Owner}} {{Message}} \)
            | {{MessageOrError}} \s+switch\s*\{\s* {{Literal}}
            # SQL
            | \b(?:substr|substring|instr|like|glob) \( (?:\w+\()? {{Column}}
            | {{Column}} \s+ (?:NOT\s+)? (?:LIKE|GLOB|REGEXP|IN)\b
            | \b(?:WHERE|AND|OR|WHEN|ON) \s+\(* {{Column}} \s* (?:=|<>|!=|IS\s+(?!NULL|NOT\s+NULL))
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex Comparison();

    [GeneratedRegex($@"(?:{Words}|error)\b", RegexOptions.IgnoreCase)]
    private static partial Regex Word();

    [GeneratedRegex(@"^[ \t]*(?://|--|/?\*).*$", RegexOptions.Multiline)]
    private static partial Regex Comment();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Space();
}
