using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>
/// A case of a theory that runs a release, and is skipped unless that release is built. The commit
/// becomes part of the test's name, and the scripts in .ci select it by that and by its trait.
/// </summary>
/// <param name="builds">The arguments: a release, and possibly <see cref="Builds.Current"/>.
/// </param>
[TraitDiscoverer("Gossip.Host.Tests.Upgrade.WithReleaseDiscoverer", "Gossip.Host.Tests")]
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class WithReleaseAttribute(params string[] builds) : DataAttribute, ITraitAttribute
{
    public override string? Skip => Builds.ReasonToSkip(builds);

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[.. builds]];
}

public sealed class WithReleaseDiscoverer : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) =>
        [KeyValuePair.Create("Runs", "Release")];
}
