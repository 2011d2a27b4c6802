using System.Globalization;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>Lets this installation go on in a store that another one changed last.</summary>
/// <param name="state">Keeps that the next run may.</param>
/// <param name="config">Has the stores, copies of shares included. Its state directory keeps the same for self-backups.</param>
/// <param name="open">Opens stores.</param>
/// <param name="log">Takes the log.</param>
internal sealed class TakeOver(IStateDb state, HoldfastConfig config, StoreOpening open, ILog log)
{
    /// <summary>Looks who changed a store last, and notes that the next run takes it over when that was somebody else.</summary>
    /// <param name="name">The store.</param>
    /// <param name="isDry">Whether nothing is noted.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreException">The store is not there or cannot be read.</exception>
    public async Task<TakeOverRow> RunAsync(string name, bool isDry, CancellationToken cancellation)
    {
        var row = await TakeStoreAsync(name, isDry, cancellation);
        StoreException? failure = null;
        // Each copy of a share in it has a writer of its own. One that cannot be read does not keep the others refused.
        foreach (var copy in config.Stores.Where(store => store.Name.StartsWith($"{name}/", StringComparison.Ordinal)))
        {
            try
            {
                if (await TakeStoreAsync(copy.Name, isDry, cancellation) is { TakesOver: true } taken)
                    row = row.TakesOver ? row with { Message = $"{row.Message}; also {copy.Name}" } : taken with { Store = name };
            }
            catch (StoreException e)
            {
                failure ??= e;
            }
        }
        return failure is null ? row : throw failure;
    }

    private async Task<TakeOverRow> TakeStoreAsync(string name, bool isDry, CancellationToken cancellation)
    {
        await using var store = await open(name, false, cancellation);
        var row = await TakeFilesAsync(name, store, isDry, cancellation);
        var archives = new SelfBackupWriter(config.StateDirectory);
        if (config.Jobs.Any(job => job.Kind == JobKind.SelfBackup && job.To.Contains(name)) && await archives.IsStrangerAsync(store, cancellation))
        {
            if (!isDry) archives.Join(store);
            return row.TakesOver ? row : row with { TakesOver = true, Message = $"{name}: another installation wrote its self-backups. The next run here {(isDry ? "would add" : "adds")} one, which 'holdfast recover' then takes for the newest" };
        }
        if (!await archives.IsReplacedAsync(store, cancellation)) return row;
        if (!isDry) archives.Forget(store);
        return row.TakesOver ? row : row with { TakesOver = true, Message = $"{name}: a recovered installation wrote the last self-backup. {Next(isDry)}" };
    }

    private static string Next(bool isDry) => $"The next run here {(isDry ? "would take" : "takes")} it over; runs of the other installation are refused from then on";

    private async Task<TakeOverRow> TakeFilesAsync(string name, IStore store, bool isDry, CancellationToken cancellation)
    {
        var (isThere, last) = await StoreWriter.FindAsync(store, cancellation);
        if (!isThere) return new TakeOverRow { Store = name, TakesOver = false, Message = $"{name}: no run has changed it yet; there is nothing to take over" };
        var isOurs = (await state.Stores.FindWriterAsync(store.Facts, last?.Run, cancellation)).Run;
        if (!isOurs && !isDry)
        {
            await state.Stores.TakeOverAsync(name, true, cancellation);
            log.Info("stores", "the next run takes a store over", ("store", name), ("from", last?.Installation.Host ?? "unknown"));
        }
        return new TakeOverRow
        {
            Store = name,
            TakesOver = !isOurs,
            Message = isOurs ? $"{name}: this installation changed it last; there is nothing to take over"
                : $"{name}: {Last(last)}. {Next(isDry)}",
            Run = last?.Run,
            Host = last?.Installation.Host,
            Started = last?.Started,
            Sources = last?.Sources,
        };
    }

    private static string Last(WriterRecord? last) => last is null ? "who changed it last cannot be read"
        : string.Create(CultureInfo.InvariantCulture,
            $"last changed by {last.Installation.Host} at {HumanFormat.Utc(last.Started)} (run {last.Run}, from {string.Join(", ", last.Sources)})");
}
