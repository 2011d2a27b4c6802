using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>Reads written files from the medium and compares them before they are recorded.</summary>
public sealed class Readback(IStore destination)
{
    /// <summary>
    /// Marks outcomes as failed if the content read back is different. The damaged file is moved to the trash, so that no later run takes it for a
    /// good copy, and the file it replaced is restored.
    /// </summary>
    /// <param name="outcomes">The written files.</param>
    /// <param name="run">The run, whose trash gets damaged files.</param>
    /// <returns>Whether names were changed.</returns>
    public async ValueTask<bool> CheckAsync(IList<Outcome> outcomes, string run)
    {
        var changed = false;
        for (var i = 0; i < outcomes.Count; i++)
        {
            var outcome = outcomes[i];
            if (outcome is not { Kind: OutcomeKind.Done, Hash: { } hash, Written: { IsFile: true } written } || outcome.Operation.Kind is not (OperationKind.Create or OperationKind.Replace)) continue;
            var read = await HashAsync(written, hash.Kind);
            if (hash.Equals(read)) continue;
            var wrong = $"{destination.Facts.Name}: {written.Path}: verification failed: wrote {hash}, read back {read?.ToString() ?? "a file that changed"}";
            outcomes[i] = new Outcome(outcome.Operation, OutcomeKind.Failed, wrong + await WithdrawAsync(outcome, run));
            changed = true;
        }
        return changed;
    }

    /// <summary>Hashes a file as stored on the medium; null if it changed meanwhile.</summary>
    public async ValueTask<ContentHash?> HashAsync(Entry written, HashKind kind)
    {
        await using var reader = await destination.OpenReadbackAsync(written, CancellationToken.None);
        return (await ContentComparer.HashAsync(reader, kind, new RunProgress(), CancellationToken.None)).Hash;
    }

    private async ValueTask<string> WithdrawAsync(Outcome outcome, string run)
    {
        try
        {
            if (destination.GetCapability<ITrashStore>() is not { } trash)
            {
                await destination.DeleteAsync(outcome.Written!, CancellationToken.None);
                return "; the copy was removed";
            }
            var place = await trash.DiscardAsync(outcome.Written!, run, CancellationToken.None);
            if (outcome.TrashPath is not { } replaced) return $"; the copy was moved to the trash as {place}";
            await trash.RecoverAsync(replaced, outcome.Written!.Path, CancellationToken.None);
            return $"; the copy was moved to the trash as {place}, and the earlier file was restored";
        }
        catch (StoreException e)
        {
            return $"; the copy could not be removed: {e.Message}";
        }
    }
}
