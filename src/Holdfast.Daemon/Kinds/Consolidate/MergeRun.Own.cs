using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Kinds.Consolidate;

// This machine's own databases are read where they are. What it has deleted between two runs is only in their copies.
internal sealed partial class MergeRun
{
    /// <param name="trees">Its share, or the parts of that.</param>
    /// <param name="present">The files that the share has now.</param>
    /// <param name="cancellation">Ends the search.</param>
    /// <returns>The time up to which all copies are searched.</returns>
    private async Task<DateTimeOffset> SearchOwnAsync(
        IReadOnlyList<AbsentCopy> trees,
        HashSet<TreePath> present,
        CancellationToken cancellation
    )
    {
        var searched = NeedsAllCopies
            ? DateTimeOffset.UnixEpoch
            : last?.OwnSearched ?? last?.Counted ?? run.Record.Started;
        var unread = present.Where(path => _balance.FindUnread(path) is not null).ToList();
        var isDone = true;
        foreach (var tree in trees.Where(tree => unread.Count > 0 || tree.Changed + CopySearch.Margin > searched))
        {
            var isReached = await SearchHoldersAsync(tree, SearchAsync);
            isDone &= isReached && tree.Holders.All(holder => holder.IsOnline);
        }
        if (!isDone)
            return searched;
        unread.ForEach(path => _balance.ReadUntil(path, null));
        return run.Record.Started;

        async Task SearchAsync(CopyHolder holder)
        {
            await using var states = await holder.OpenStates(cancellation);
            if (states is null)
                return;
            var after = CopySearch.Before(searched);
            var all = await states.ListAsync(ListRequest.Everything, cancellation).ToListAsync(cancellation);
            foreach (var same in all.GroupBy(state => state.Path.Parent))
            {
                var wanted = present.Contains(same.Key)
                    ? _balance.FindUnread(same.Key) is null
                        ? []
                        : _balance.ChooseUnread(same.Key, same)
                    : _balance.ChooseDeleted(same.Key, same.Where(state => CopySearch.MayBeAfter(state, after)));
                _balance.NoteOwn(same.Key);
                wanted = wanted.Where(state => MergeRecord.MayBeMerged(_job, same.Key, state));
                isDone &= await MergeStatesAsync(same.Key, states, wanted, cancellation);
            }
        }
    }
}
