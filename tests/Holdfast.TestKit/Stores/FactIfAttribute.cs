using System.Runtime.CompilerServices;
using Xunit.Sdk;
using Xunit.v3;

namespace Holdfast.TestKit.Stores;

/// <summary>A fact that is a test case only of classes that declare all the abilities it needs.</summary>
[XunitTestCaseDiscoverer(typeof(AbilityDiscoverer))]
[AttributeUsage(AttributeTargets.Method)]
public sealed class FactIfAttribute(
    Ability needs,
    [CallerFilePath] string? sourceFilePath = null,
    [CallerLineNumber] int sourceLineNumber = -1
) : FactAttribute(sourceFilePath, sourceLineNumber), INeedsAbilities
{
    public Ability Needs { get; } = needs;
}

/// <summary>A theory that has test cases only in classes that declare all the abilities it needs.</summary>
[XunitTestCaseDiscoverer(typeof(AbilityDiscoverer))]
[AttributeUsage(AttributeTargets.Method)]
public sealed class TheoryIfAttribute(
    Ability needs,
    [CallerFilePath] string? sourceFilePath = null,
    [CallerLineNumber] int sourceLineNumber = -1
) : TheoryAttribute(sourceFilePath, sourceLineNumber), INeedsAbilities
{
    public Ability Needs { get; } = needs;
}

internal interface INeedsAbilities
{
    Ability Needs { get; }
}

/// <summary>Leaves out the tests of abilities that a class does not declare.</summary>
public sealed class AbilityDiscoverer : IXunitTestCaseDiscoverer
{
    public ValueTask<IReadOnlyCollection<IXunitTestCase>> Discover(
        ITestFrameworkDiscoveryOptions discoveryOptions,
        IXunitTestMethod testMethod,
        IFactAttribute factAttribute
    )
    {
        var declared = AbilitiesAttribute.Of(testMethod.TestClass.Class).For(Posix.IsRoot);
        if (!declared.HasFlag(((INeedsAbilities)factAttribute).Needs))
            return new([]);
        return factAttribute is ITheoryAttribute
            ? new TheoryDiscoverer().Discover(discoveryOptions, testMethod, factAttribute)
            : new FactDiscoverer().Discover(discoveryOptions, testMethod, factAttribute);
    }
}
