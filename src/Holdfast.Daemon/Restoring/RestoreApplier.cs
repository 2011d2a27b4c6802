using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Applies single steps of a restore. What makes way goes to the trash of the restoring run first.</summary>
internal sealed class RestoreApplier(IStateDb state, IStore store, string run)
{
    /// <summary>Whether files with the flags +i and +a make way too, as they did for the restore that is undone.</summary>
    public bool Unprotects { get; init; }

    /// <summary>Applies an operation. One name's failure is its outcome; a store that is gone or full ends the run.</summary>
    public async ValueTask<Outcome> ApplyAsync(Operation operation, CancellationToken cancellation)
    {
        try
        {
            return operation.Kind switch
            {
                OperationKind.Create when operation.Source is { IsDirectory: true } =>
                    new Outcome(operation, OutcomeKind.Done, Written: await Need<IDirectoryTrashStore>(operation).RecoverWholeAsync(operation.From!.Value, operation.Path, cancellation)),
                OperationKind.Create or OperationKind.Replace => await RecoverAsync(operation, cancellation),
                OperationKind.Remove or OperationKind.RemoveDirectory => new Outcome(
                    operation, OutcomeKind.Done, TrashPath: await DiscardAsync(operation, operation.Destination!, cancellation)) { Before = operation.Destination },
                OperationKind.MakeDirectory => await MakeAsync(operation, cancellation),
                OperationKind.Move => await MoveAsync(operation, cancellation),
                OperationKind.SetMetadata => await SetAsync(operation, operation.Destination!, cancellation),
                OperationKind.FinishDirectory => await SetAsync(operation, await StandingAsync(operation.Path, cancellation), cancellation),
                _ => throw new InvalidOperationException($"{operation.Kind} is no part of a restore"),
            };
        }
        catch (PreconditionFailedException e) { return new Outcome(operation, OutcomeKind.Changed, e.Message); }
        catch (StoreException e) when (e.Fault == StoreFault.Refused) { return new Outcome(operation, OutcomeKind.Skipped, e.Message) { Advice = e.Advice }; }
        catch (StoreException e) when (e.Fault is not (StoreFault.Full or StoreFault.Unavailable)) { return new Outcome(operation, OutcomeKind.Failed, e.Message) { Advice = e.Advice }; }
    }

    /// <summary>Reads a version before it gets its name back. A server would move a damaged one as well.</summary>
    /// <returns>Its hash; null if none is recorded.</returns>
    private async ValueTask<ContentHash?> CheckContentAsync(Operation operation, CancellationToken cancellation)
    {
        if (operation.Source is { IsFile: false }) return null;
        var scope = Scope.Of([new ScopeItem(operation.Path, false)]);
        var version = await state.Versions.OfStoreAsync(store.Facts.Uuid, scope, cancellation)
            .FirstOrDefaultAsync(version => version.Place == operation.From, cancellation);
        return version is null ? null : await new RecordedHashes(state, store).CheckAsync(version, cancellation);
    }

    private async ValueTask<TreePath> DiscardAsync(Operation operation, Entry expected, CancellationToken cancellation)
    {
        if (Unprotects && store.GetCapability<IPrivilegeStore>() is { } flags
            && await store.StatAsync(expected.Path, cancellation) is { IsImmutable: true })
            expected = await flags.UnprotectAsync(expected, cancellation);
        return await Need<ITrashStore>(operation).DiscardAsync(expected, run, cancellation);
    }

    private async ValueTask<Outcome> RecoverAsync(Operation operation, CancellationToken cancellation)
    {
        var hash = await CheckContentAsync(operation, cancellation);
        var (trash, replaced) = (Need<ITrashStore>(operation), operation.Destination);
        TreePath? aside = replaced is null ? null : await DiscardAsync(operation, replaced, cancellation);
        Entry written;
        try { written = await trash.RecoverAsync(operation.From!.Value, operation.Path, cancellation); }
        catch (Exception) when (aside is not null)
        {
            // Nothing came back: what made way must not be missing too.
            await trash.RecoverAsync(aside.Value, operation.Path, CancellationToken.None);
            throw;
        }
        written = await CloseAsync(operation, written, cancellation);
        return new Outcome(operation, OutcomeKind.Done, null, written, hash, aside) { Before = replaced };
    }

    // Earlier versions of Holdfast made copies without the ACL, and with its mask as the group's access.
    private async ValueTask<Entry> CloseAsync(Operation operation, Entry recovered, CancellationToken cancellation)
    {
        if (operation.Source is not { Xattrs.IsAclUnknown: true } was || was.Mode == recovered.Mode) return recovered;
        if (!store.Facts.Fidelity.Mode || store.GetCapability<IMetadataStore>() is not { } metadata) return recovered;
        if (await HasAccessListAsync(recovered, cancellation)) return recovered;
        var limited = Metadata.Of(was, MetadataParts.Mode);
        return await metadata.SetMetadataAsync(recovered, limited, AclRule.Overwrite, cancellation);
    }

    private async ValueTask<bool> HasAccessListAsync(Entry entry, CancellationToken cancellation) =>
        store.GetCapability<IMetadataStore>() is { } metadata
        && (await metadata.ReadXattrsAsync(entry, cancellation)).Xattrs?.AccessList is not null;

    private async ValueTask<Outcome> MakeAsync(Operation operation, CancellationToken cancellation)
    {
        if (operation.From is { } kept && store.GetCapability<ITrashStore>() is { } trash)
        {
            try { return new Outcome(operation, OutcomeKind.Done, Written: await trash.RecoverAsync(kept, operation.Path, cancellation)); }
            catch (StoreException e) when (e.Fault == StoreFault.NotFound) { /* the trash no longer keeps the directory itself; one like it does as well */ }
        }
        return new Outcome(operation, OutcomeKind.Done, Written: await Need<IDirectoryStore>(operation).MakeDirectoryAsync(operation.Source!.ForStore(store.Facts.Fidelity), cancellation));
    }

    private async ValueTask<Outcome> MoveAsync(Operation operation, CancellationToken cancellation)
    {
        var trash = Need<ITrashStore>(operation);
        TreePath? aside = operation.Source is { } occupant ? await trash.DiscardAsync(occupant, run, cancellation) : null;
        Entry moved;
        try { moved = await Need<IMovingStore>(operation).MoveAsync(operation.Destination!, operation.Path, cancellation); }
        catch (Exception) when (aside is not null)
        {
            await trash.RecoverAsync(aside.Value, operation.Path, CancellationToken.None);
            throw;
        }
        if (operation.Metadata is { } metadata && store.GetCapability<IMetadataStore>() is { } dresser) moved = await dresser.SetMetadataAsync(moved, metadata, AclRule.Overwrite, cancellation);
        return new Outcome(operation, OutcomeKind.Done, Written: moved, TrashPath: aside) { Before = operation.Destination };
    }

    private async ValueTask<Outcome> SetAsync(Operation operation, Entry now, CancellationToken cancellation)
    {
        var wanted = operation.Metadata!;
        // A directory that came back from the trash with its ACL needs no limited mode.
        if (operation.Source is { Xattrs.IsAclUnknown: true } && await HasAccessListAsync(now, cancellation))
            wanted = wanted with { Parts = wanted.Parts & ~MetadataParts.Mode };
        if (store.GetCapability<IMetadataStore>() is { SetsAclsLater: true } server && wanted.Xattrs is { } lists)
            return await SetOnServerAsync(server, operation, now, wanted, lists, cancellation);
        // The run set the mode by the same call, access control list or not: setting it back undoes just that.
        var written = await Need<IMetadataStore>(operation).SetMetadataAsync(now, wanted, AclRule.Overwrite, cancellation);
        if (await SetWithheldAsync(written, wanted, cancellation) is { } omitted)
            return new Outcome(operation, OutcomeKind.Skipped, $"{operation.Path}: {omitted}", written) { Before = now };
        var lost = now.IsFile && wanted.Parts.HasFlag(MetadataParts.Mode) ? wanted.Mode & ~written.Mode & Entry.SetIds : 0;
        return lost == 0 ? new Outcome(operation, OutcomeKind.Done, Written: written) { Before = now }
            : new Outcome(operation, OutcomeKind.Skipped, $"{operation.Path}: mode restored without its setuid and setgid bits, which Holdfast never sets; it was {Convert.ToString(wanted.Mode, 8)}{Command($"chmod {Convert.ToString(wanted.Mode, 8)}", operation.Path)}", written) { Before = now };
    }

    // Until the entry has its list, its mode is one that is safe without it.
    private static async ValueTask<Outcome> SetOnServerAsync(IMetadataStore server, Operation operation, Entry now, Metadata wanted, Xattrs lists, CancellationToken cancellation)
    {
        var before = await server.ReadAclsAsync(now, cancellation);
        var written = await server.SetMetadataAsync(now, wanted with { Mode = lists.LimitMode(wanted.Mode) }, AclRule.Overwrite, cancellation);
        var isSet = !wanted.Parts.HasFlag(MetadataParts.Acl) || await server.SetAclsAsync([written with { Xattrs = lists.ContainsAcl ? lists : null }], cancellation) is [];
        return isSet && !lists.IsAclUnknown ? new Outcome(operation, OutcomeKind.Done, Written: written) { Before = before }
            : new Outcome(operation, OutcomeKind.Skipped, $"{operation.Path}: its access control list is not restored, and its mode is limited; check it with getfacl", written) { Before = before };
    }

    /// <returns>What is not set; null if all is. Without a hash of the content, a file gets no capabilities.</returns>
    private async ValueTask<string?> SetWithheldAsync(Entry entry, Metadata wanted, CancellationToken cancellation)
    {
        if (!wanted.Parts.HasFlag(MetadataParts.Xattrs) || wanted.Xattrs is not { } own || store.GetCapability<IPrivilegeStore>() is not { } setter) return null;
        if (await setter.SetPrivilegesAsync(entry, entry with { Xattrs = own }, null, removesOthers: true, cancellation) is not [var first, ..]) return null;
        return first.Name is not { } name ? $"its flags are not restored: {first.Cause}"
            : $"its attribute {name} is not restored: {first.Cause}"
                + Command($"setfattr -h -n {ShellWord.Of(name)} -v 0s{Convert.ToBase64String(own.Withheld[name].AsSpan())}", entry.Path);
    }

    private string Command(string command, TreePath path) =>
        store.Facts.Kind == "local" ? $". If you trust the file, run: {command} {ShellWord.Of($"{store.Facts.Location.TrimEnd('/')}/{path}")}" : "";

    private async ValueTask<Entry> StandingAsync(TreePath path, CancellationToken cancellation) =>
        await store.StatAsync(path, cancellation) ?? throw new PreconditionFailedException(store.Facts.Name, path, "the directory no longer exists");

    private T Need<T>(Operation operation) where T : class => store.GetCapability<T>()
        ?? throw new StoreException(store.Facts.Name, operation.Path, StoreFault.Other, $"{store.Facts.Kind} stores do not support this operation ({operation.Kind})");
}
