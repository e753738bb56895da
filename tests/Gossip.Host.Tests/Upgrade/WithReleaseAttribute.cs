using System.Reflection;
using Xunit.Sdk;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>A case of a theory that is skipped unless the last release is built.</summary>
/// <param name="builds">The arguments, each of which is one of the <see cref="Builds"/>.</param>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class WithReleaseAttribute(params string[] builds) : DataAttribute
{
    public override string? Skip =>
        File.Exists(Path.Combine(Builds.FolderOf(Builds.LastRelease), "gossip.dll"))
            ? null
            : "The last release is not built. Run: .ci/release";

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[.. builds]];
}
