using Holdfast.Daemon.Jobs.Archiving;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Copying;

// A copy counts only while checks find its files. What they miss is copied again.
internal sealed partial class TreeCopier
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DiskCheck = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ServerCheck = TimeSpan.FromMinutes(1);

    // Other copies are dropped only if this one was checked within nine minutes.
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(8);

    // A check during an update would take the files that are being replaced for damaged.
    private readonly CopySlots _turn = new(1);
    private (long Ended, TimeSpan Took)? _checked;
    private (long Ended, TimeSpan Took)? _verified;
    private volatile bool _isGone;
    private volatile bool _mayRepair;
    private string? _lastDamage;

    private TreePosition? Position => _isGone ? null : _copy?.Position;

    // Readers meet damage that cannot be repaired again and again.
    private bool MayVerify =>
        _verified is not { } last || services.Time.GetElapsedTime(last.Ended) >= ServerCheck + (last.Took * 100);

    private async Task CheckRepeatedlyAsync(CancellationToken cancellation)
    {
        try
        {
            await PeriodicTask.RunAsync(Tick, services.Time, () => CheckIfDueAsync(cancellation), cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // As asked.
        }
    }

    private async Task CheckIfDueAsync(CancellationToken cancellation)
    {
        if (_copy is not { Drop: null } known)
            return;
        var isDamaged = MayVerify && services.Copies.TakeDamage(known);
        if (!isDamaged && !IsCheckDue(known))
            return;
        using var turn = await _turn.EnterAsync(0, cancellation);
        using var slot = await services.Slots.EnterAsync(Urgency(), cancellation);
        await CheckAsync(cancellation, isDamaged);
        _mayRepair = true;
    }

    private async Task VerifyAsync(HeldCopy copy, CancellationToken cancellation)
    {
        var began = services.Time.GetTimestamp();
        await services.Verify(copy, cancellation);
        _verified = (services.Time.GetTimestamp(), services.Time.GetElapsedTime(began));
    }

    // Checks take a hundredth of the time, and are rarer where a store has many copies.
    private bool IsCheckDue(HeldCopy copy)
    {
        if (services.Copies.TakeDoubt(copy) || _checked is not { } last)
            return true;
        var (elapsed, pause) = (services.Time.GetElapsedTime(last.Ended), _pace is null ? DiskCheck : ServerCheck);
        if (elapsed < pause)
            return false;
        return elapsed >= LongestPause
            || copy.IsUnreadable
            || (
                elapsed >= last.Took * 100
                && elapsed >= pause * services.Copies.All.Count(other => other.Store == copy.Store) / 20
            );
    }

    private async Task CheckAsync(CancellationToken cancellation, bool isDamaged = false)
    {
        var (copy, began) = (_copy!, services.Time.GetTimestamp());
        string? damage = null;
        try
        {
            if (isDamaged)
                await VerifyAsync(copy, cancellation);
            var lost = await services.Inspector.FindLostAsync(copy, cancellation);
            _isGone = lost is null;
            // A copy that was never complete claims nothing.
            if (copy.Position is null)
                return;
            if (lost is null)
                services.Copies.Note(_copy = copy with { IsUnreadable = true });
            else
                Confirm(_copy = copy with { Lost = lost.Count == 0 ? [] : lost, IsUnreadable = false });
            damage = lost switch
            {
                null => "it is gone",
                [var first, ..] => $"files are missing or damaged, such as {first}",
                _ => null,
            };
        }
        catch (Exception e) when (!IsAsked(e, cancellation))
        {
            // A drive that is away keeps its copies until their last check has expired.
            var isAway = e is StoreException { Fault: StoreFault.Unavailable or StoreFault.Transient };
            if (copy.Position is null || (isAway && services.Inspector.IsRemovable(copy.Store)))
                return;
            services.Copies.Note(_copy = copy with { IsUnreadable = true });
            damage = e.Message;
        }
        finally
        {
            _checked = (services.Time.GetTimestamp(), services.Time.GetElapsedTime(began));
        }

        if (damage is not null && damage != _lastDamage)
            services.Log.Warn("cluster", "a copy does not count", ("copy", copy.Place.Name), ("reason", damage));
        _lastDamage = damage;
        if (_copy != copy)
            services.Changed();
    }

    private void Confirm(HeldCopy copy)
    {
        var isNews = !services.Copies.IsConfirmed(copy);
        services.Copies.Save(copy);
        _checked = (services.Time.GetTimestamp(), _checked?.Took ?? TimeSpan.Zero);
        if (isNews)
            services.Changed();
    }

    // Takes lost files from other copies, once after each check.
    private async Task RepairAsync(CancellationToken cancellation)
    {
        if (!_mayRepair || _copy is not { Lost.Count: > 0, IsUnreadable: false } damaged)
            return;
        _mayRepair = false;
        using var turn = await _turn.EnterAsync(0, cancellation);
        using var slot = await services.Slots.EnterAsync(Urgency(), cancellation);
        foreach (var other in OwnOthers)
            await TryAsync(token => services.Runs.OpenAsync(other, token), other.Lost);
        foreach (var node in _assignment.From)
            await TryAsync(token => services.Network.OpenTreeAsync(node, _tree, null, token), []);

        async Task TryAsync(Func<CancellationToken, ValueTask<IStore>> open, IEnumerable<TreePath> except)
        {
            try
            {
                if (_copy!.Lost.Except(except).ToArray() is { Length: > 0 } wanted)
                    await RepairFromAsync(open, wanted, cancellation);
            }
            catch (StoreException e)
            {
                services.Log.Warn(
                    "cluster",
                    "could not repair a copy",
                    ("copy", damaged.Place.Name),
                    ("error", e.Message)
                );
            }
        }
    }

    private async Task RepairFromAsync(
        Func<CancellationToken, ValueTask<IStore>> open,
        TreePath[] wanted,
        CancellationToken cancellation
    )
    {
        var copy = _copy!;
        var scope = Scope.Of(wanted.Select(path => new ScopeItem(path, false)));
        var found = new List<ScopeItem>();
        await using (var source = await open(cancellation))
        {
            // A run would record the names that the other copy lacks as deleted.
            await foreach (var row in ReadRowsAsync(copy, scope, cancellation))
            {
                if (await source.StatAsync(row.Path, cancellation) is not { } entry || entry.Kind != row.Kind)
                    continue;
                if (!entry.IsFile || await HasContentAsync(source, entry, row, cancellation))
                    found.Add(new ScopeItem(row.Path, false));
            }
        }

        if (found.Count == 0)
            return;
        await TakeAsync(copy, open, found, cancellation);
        await CheckAsync(cancellation);
    }

    // Another version must not pass for the one that this copy is reported to have.
    private static async Task<bool> HasContentAsync(
        IStore source,
        Entry file,
        BaselineEntry row,
        CancellationToken cancellation
    ) =>
        file.Size == row.Size
        && row.Hash is { } hash
        && hash.Equals(await ArchiveReadback.HashAsync(source, file, hash.Kind).AsTask().WaitAsync(cancellation));
}
