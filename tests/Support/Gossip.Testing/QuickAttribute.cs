using Xunit.Abstractions;
using Xunit.Sdk;

namespace Gossip.Tests;

/// <summary>
/// Keeps one test of a <see cref="SlowAttribute">slow</see> class in the quick tier, so that the
/// README's test command uses each feature from end to end. The test must not start a process.
/// </summary>
[TraitDiscoverer("Gossip.Tests.QuickDiscoverer", "Gossip.Testing")]
[AttributeUsage(AttributeTargets.Method)]
public sealed class QuickAttribute : Attribute, ITraitAttribute;

public sealed class QuickDiscoverer : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) =>
        [KeyValuePair.Create("Tier", "Quick")];
}
