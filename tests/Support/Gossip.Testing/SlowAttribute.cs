using Xunit.Abstractions;
using Xunit.Sdk;

namespace Gossip.Tests;

/// <summary>
/// Marks a class or a test that needs a child process, a browser, a database server or much time.
/// The README's test command leaves it out, and <c>--filter Tier=Slow</c> selects it.
/// </summary>
[TraitDiscoverer("Gossip.Tests.SlowDiscoverer", "Gossip.Testing")]
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SlowAttribute : Attribute, ITraitAttribute;

public sealed class SlowDiscoverer : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) =>
        [KeyValuePair.Create("Tier", "Slow")];
}
