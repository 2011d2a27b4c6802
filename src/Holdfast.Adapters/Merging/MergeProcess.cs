using System.ComponentModel;
using System.Diagnostics;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;

namespace Holdfast.Adapters.Merging;

/// <summary>Merges databases in a process of its own, for the reasons for which <see cref="DatabaseCaptures"/> copies them in one.</summary>
/// <param name="program">The program and arguments that begin such a process.</param>
/// <param name="patience">How long it may be silent.</param>
/// <param name="time">The clock.</param>
public sealed class MergeProcess(IReadOnlyList<string> program, TimeSpan patience, TimeProvider time)
{
    private const int MaxErrors = 2000;

    /// <summary>Merges databases.</summary>
    /// <param name="request">What is merged.</param>
    /// <param name="files">All files that may be databases.</param>
    /// <param name="report">Called for each report, in order.</param>
    /// <param name="next">Called after a version: makes the file another one, or returns null.</param>
    /// <param name="cancellation">Ends the process. What it has not committed is undone.</param>
    /// <exception cref="MergeFailedException">It could not do its work.</exception>
    public async Task RunAsync(
        MergeRequest request,
        IReadOnlyCollection<MergeFile> files,
        Action<MergeReport> report,
        Func<Task<FetchedFile?>>? next,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(files);
        ArgumentNullException.ThrowIfNull(report);
        InheritedDescriptors.Keep();
        using var process = new Process { StartInfo = CaptureProcess.InfoOf([.. program, request.From, request.To, request.Notes]) };
        try { process.Start(); }
        catch (Exception e) when (e is Win32Exception or InvalidOperationException) { throw new MergeFailedException($"{program[0]} cannot be started: {e.Message}"); }
        try
        {
            var errors = process.StandardError.ReadToEndAsync(cancellation);
            var sending = SendAsync(process.StandardInput, [request.Write(), .. files.Select(one => one.Write()), ""]);
            string? last = null;
            while (await process.StandardOutput.ReadLineAsync(cancellation).AsTask().WaitAsync(patience, time, cancellation) is { } line)
            {
                if (line == CaptureAnswer.Beat) continue;
                last = line;
                if (line == MergeReport.Next)
                {
                    await sending;
                    var answer = next is not null && await next() is { } file ? request with { Fetched = file } : null;
                    sending = SendAsync(process.StandardInput, [answer?.Write() ?? ""]);
                }
                else if (line != MergeReport.Done)
                {
                    report(MergeReport.Read(line));
                }
            }
            await sending;
            if (last == MergeReport.Done) return;
            var text = (await errors.WaitAsync(patience, time, cancellation)).ReplaceLineEndings(" ").Trim();
            throw new MergeFailedException($"the process that merges databases ended early{(text.Length > 0 ? $": {text[..Math.Min(text.Length, MaxErrors)]}" : "")}");
        }
        catch (TimeoutException) { throw new MergeFailedException($"merging made no progress for {patience.TotalSeconds:0} s"); }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static async Task SendAsync(StreamWriter input, string[] lines)
    {
        try
        {
            foreach (var line in lines) await input.WriteLineAsync(line);
            await input.FlushAsync();
        }
        catch (IOException)
        {
            // It has ended already: what it said tells why.
        }
    }
}
