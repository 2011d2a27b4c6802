using System.Reflection;
using Holdfast.Adapters;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.TestKit.Stores;

/// <content>The comparison of declared and real abilities.</content>
public abstract partial class StoreContract
{
    // All interfaces are asked for, so that a new capability cannot stay undeclared.
    private static readonly Type[] Interfaces =
    [
        .. new[] { typeof(IStore), typeof(StoreCatalog) }
            .SelectMany(type => type.Assembly.GetTypes())
            .Where(type => type.IsInterface && !type.IsGenericType && type != typeof(IStore))
            // No capability: a repository takes the place of its store, and nobody else asks for this.
            .Where(type => type != typeof(IObjectStore)),
    ];

    private AbilitiesAttribute Declaration => AbilitiesAttribute.Of(GetType());

    [Fact]
    public async Task The_store_has_exactly_the_abilities_that_are_declared()
    {
        var declared = Enum.GetValues<Ability>()
            .Where(one => one != Ability.None && Declares(one))
            .Select(one => $"{one}");
        string[] real = [.. FindCapabilities(), .. FindFacts(), .. FindOverrides(), .. await TryAbilitiesAsync()];

        string[] differences =
        [
            .. declared.Except(real).Select(name => $"{name} is declared, but the store does not have it"),
            .. real.Except(declared).Select(name => $"the store has {name}, but it is not declared"),
        ];
        Assert.True(differences.Length == 0, $"[Abilities] of {GetType().Name}:\n{string.Join('\n', differences)}");
        Assert.Equal(Declaration.MtimeGrain, Store.Facts.Fidelity.MtimeGrain);
    }

    private bool Declares(Ability ability) => Declaration.For(Posix.IsRoot).HasFlag(ability);

    private IEnumerable<string> FindCapabilities()
    {
        var getCapability = typeof(IStore).GetMethod(nameof(IStore.GetCapability))!;
        return Interfaces
            .Where(type => getCapability.MakeGenericMethod(type).Invoke(Store, null) is not null)
            .Select(type => type.Name[1..]);
    }

    private IEnumerable<string> FindFacts()
    {
        if (Store.Facts.Encryption is not null)
            yield return nameof(Ability.Encryption);
        if (Store.Facts.IsRemote)
            yield return nameof(Ability.Server);
        if (Store.GetCapability<IVersionStore>() is { StoresDeltas: true })
            yield return nameof(Ability.StoresDeltas);
        var fidelity = Store.Facts.Fidelity;
        foreach (var property in typeof(Fidelity).GetProperties())
        {
            if (property.GetValue(fidelity) is true)
                yield return property.Name;
        }
        if (fidelity.MetadataOwner is null)
            yield return nameof(Ability.MetadataOfOthers);
        if (fidelity.MtimeGrain == 1)
            yield return nameof(Ability.NanosecondTimes);
    }

    private IEnumerable<string> FindOverrides()
    {
        // An override may work for only one kind of user: root can list every directory.
        var ofOtherUser = Declaration.For(!Posix.IsRoot) & ~Declaration.For(Posix.IsRoot);
        return new[] { Ability.EditInPlace, Ability.MakeUnlistable, Ability.PlantSpecial }
            .Where(one => !ofOtherUser.HasFlag(one))
            .Select(one => GetType().GetMethod($"{one}", BindingFlags.Instance | BindingFlags.NonPublic)!)
            .Where(method => method.DeclaringType != typeof(StoreContract))
            .Select(method => method.Name);
    }

    /// <summary>The abilities that a store does not report.</summary>
    private async Task<List<string>> TryAbilitiesAsync()
    {
        List<string> found = [];
        if (await Succeeds(() => Build("link -> target")))
            found.Add(nameof(Ability.WritesSymlinks));
        await Build("d/f = 1");
        var directory = await Stat("d");
        if (
            Store.GetCapability<IMovingStore>() is { } moving
            && await Succeeds(() => Drop(moving.MoveAsync(directory, P("e"), Cancellation)))
        )
        {
            found.Add(nameof(Ability.MovesDirectories));
        }
        return found;

        static async Task<bool> Succeeds(Func<ValueTask> call)
        {
            try
            {
                await call();
                return true;
            }
            catch (StoreException)
            {
                return false;
            }
        }
    }
}
