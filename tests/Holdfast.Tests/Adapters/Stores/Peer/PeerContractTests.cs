using Holdfast.Adapters.Stores.Local;
using Holdfast.Adapters.Stores.Peer;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Stores;

namespace Holdfast.Tests.Adapters.Stores.Peer;

/// <summary>What every store promises to those who read it, seen from another node. What is written goes to the directory itself.</summary>
[Abilities(StoreAbilities.Local | Ability.Server | Ability.EditInPlace | Ability.PlantSpecial, AsRoot = StoreAbilities.LocalAsRoot)]
public sealed class PeerContractTests : StoreContract
{
    private readonly TempDirectory _directory = new();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _directory.Dispose();
    }

    protected override async ValueTask<IStore> OpenAsync()
    {
        var local = LocalStore.Open("lab", _directory.Path, new LocalStoreOptions { Writable = true });
        return new ReadFromAfar(local, await new PeerLoopback(local).OpenAsync(null, Cancellation, "lab"));
    }

    protected override void EditInPlace(TreePath path, byte[] content) =>
        Posix.WriteFile(Posix.Join(_directory.Path, path.Bytes), content);

    protected override void PlantSpecial(TreePath path) =>
        Posix.Mkfifo(Posix.Join(_directory.Path, path.Bytes), Modes.O666);

    /// <summary>Lists and reads over the network, and writes without it.</summary>
    private sealed class ReadFromAfar(LocalStore local, PeerStore peer) : IStore
    {
        public StoreFacts Facts => peer.Facts;

        public IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation) => peer.ListAsync(request, cancellation);

        public ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) => peer.StatAsync(path, cancellation);

        public ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) => peer.OpenReadAsync(expected, cancellation);

        public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) => local.WriteAsync(request, cancellation);

        public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => local.DeleteAsync(expected, cancellation);

        public T? GetCapability<T>() where T : class => local.GetCapability<T>();

        public ValueTask DisposeAsync() => local.DisposeAsync();
    }
}
