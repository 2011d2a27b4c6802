using System.Text;
using System.Text.RegularExpressions;
using Holdfast.Adapters.Dumps;
using Holdfast.Adapters.Programs;

namespace Holdfast.Adapters.Stores.Dumps;

/// <summary>The one file of a store of kind <c>command</c>.</summary>
internal sealed partial class CommandSource(CommandStoreOptions options) : DumpSource
{
    internal override Task<IReadOnlyDictionary<string, long>> ListAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyDictionary<string, long>>(new Dictionary<string, long> { [options.File] = 0 });

    internal override Task<(StreamingProgram Program, DumpCheck Check)> StartAsync(
        string file,
        long lastSize,
        CancellationToken cancellation
    )
    {
        var program = new LocalProgram(new StreamingCall(options.Command, options.StallTimeout, options.Time));
        program.CloseInput();
        return Task.FromResult<(StreamingProgram, DumpCheck)>((program, new Check(options, lastSize)));
    }

    [GeneratedRegex(@"\A\s*(\S+: )?(error|fatal)\b[ :].*", RegexOptions.IgnoreCase)]
    private static partial Regex ErrorLine();

    private sealed class Check(CommandStoreOptions options, long lastSize) : DumpCheck
    {
        private const int HeadLength = 512;

        private string _head = "";

        private string? End => options.EndsWith ?? SqlDumpEnds.Find(_head);

        public override void Take(ReadOnlySpan<byte> data)
        {
            if (Size < HeadLength)
                _head += Encoding.Latin1.GetString(data[..Math.Min(data.Length, HeadLength)]);
            base.Take(data);
        }

        public override string Finish(string errors)
        {
            if (errors.Length > 0 && !options.AllowsStderr)
                throw new ProgramException(
                    $"the program reported: {errors}; if that is harmless, set 'allow-stderr: true'"
                );
            if (Size == 0)
                throw new ProgramException("the program printed nothing");
            if (End is { } end && !Tail.Contains(end, StringComparison.Ordinal))
                throw new ProgramException(
                    $"the output ended early: '{end.Trim()}' is missing"
                        + (options.EndsWith is null ? "; if it has another end, set 'ends-with'" : "")
                );
            if (End is null && Size < TailLength && ErrorLine().Match(Tail) is { Success: true } error)
                throw new ProgramException($"the program printed an error: {error.Value.Trim()}");
            if (Size < lastSize * (100 - options.MaxShrink) / 100)
                throw new ProgramException(
                    $"the output shrank from {lastSize} to {Size} bytes; if that is right, raise 'max-shrink'"
                );
            return "";
        }
    }
}
