using System.Reflection;
using Xunit.Sdk;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>
/// A case of a theory that runs a release, and is skipped unless that release is built. The commit
/// becomes part of the test's name, by which the scripts in .ci select it and allow its skip.
/// </summary>
/// <param name="builds">The arguments: a release, and possibly <see cref="Builds.Current"/>.
/// </param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class WithReleaseAttribute(params string[] builds) : DataAttribute
{
    public override string? Skip => Builds.ReasonToSkip(builds);

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[.. builds]];
}
