using System.Text.Json;
using System.Text;
using Holdfast.Cli.Host;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Control;

namespace Holdfast.Cli.Requests;

/// <summary>A saved plan: JSON lines, first a header, then the rows as sent by the daemon.</summary>
internal static class SavedPlan
{
    /// <summary>Version of the format; a newer one is refused.</summary>
    public const int Version = 1;

    private const long SizeLimit = 8L << 30;

    /// <summary>The first line.</summary>
    public static string Header { get; } = $$"""{"type":"plan","version":{{Version}}}""";

    /// <summary>The runs whose plans a file holds, in order; checks the format of every line.</summary>
    /// <exception cref="CommandException">It is no such file, or a newer one.</exception>
    public static IReadOnlyList<RunRow> Runs(string path)
    {
        if (!File.Exists(path)) throw new CommandException(ExitCode.Usage, $"{path}: file not found");
        if (new FileInfo(path).Length > SizeLimit) throw new CommandException(ExitCode.Usage, $"{path}: too large for a plan file (limit 8 GiB)");
        var runs = new List<RunRow>();
        var number = 0;
        foreach (var line in Lines(path))
        {
            number++;
            var type = Read(path, number, line, out var row);
            if (number == 1) CheckHeader(path, type, row);
            else if (type == RowTypes.Run) runs.Add(row.Deserialize(RowJson.Default.RunRow) ?? throw NoPlan(path, number));
            else if (type != RowTypes.Operation || runs.Count == 0) throw NoPlan(path, number);
        }
        return runs.Count == 0 ? throw NoPlan(path, 1) : runs;
    }

    /// <summary>One run's plan: its operations in the order of the file, each as <see cref="PlainJson"/> writes it.</summary>
    public static IEnumerable<string> Operations(string path, string run)
    {
        var isHere = false;
        foreach (var line in Lines(path).Skip(1))
        {
            using var document = JsonDocument.Parse(line);
            var isRun = document.RootElement.GetProperty("type").GetString() == RowTypes.Run;
            if (isRun) isHere = document.RootElement.GetProperty("id").GetString() == run;
            else if (isHere) yield return PlainJson.Line(document.RootElement);
        }
    }

    // The rows were sent as lines of the control protocol, and have its limit.
    private static IEnumerable<string> Lines(string path)
    {
        using var file = new StreamReader(path, Encoding.UTF8);
        var (line, number) = (new StringBuilder(), 1);
        for (int next; (next = file.Read()) >= 0;)
        {
            if (next == '\n')
            {
                yield return line.ToString();
                line.Clear();
                number++;
            }
            else if (line.Append((char)next).Length > ControlProtocol.MaxLine)
                throw new CommandException(ExitCode.Usage, $"{NoPlan(path, number).Message}: a line is longer than 1 MiB");
        }
        if (line.Length > 0) yield return line.ToString();
    }

    private static string Read(string path, int number, string line, out JsonElement row)
    {
        try
        {
            using var document = JsonDocument.Parse(line);
            row = document.RootElement.Clone();
            return row.ValueKind == JsonValueKind.Object && row.TryGetProperty("type", out var type) && type.ValueKind == JsonValueKind.String ? type.GetString()! : throw NoPlan(path, number);
        }
        catch (JsonException)
        {
            throw NoPlan(path, number);
        }
    }

    private static void CheckHeader(string path, string type, JsonElement row)
    {
        if (type != "plan" || !row.TryGetProperty("version", out var version) || !version.TryGetInt32(out var number)) throw NoPlan(path, 1);
        if (number > Version) throw new CommandException(ExitCode.Usage, $"{path}: plan format {number} is not supported (newest supported: {Version}); use a newer Holdfast");
    }

    private static CommandException NoPlan(string path, int line) => new(ExitCode.Usage, $"{path}:{line}: not a plan file written by 'holdfast plan -o'");
}
