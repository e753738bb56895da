using Gossip.Tests;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>Locates the data files of the compatibility tests in the source tree.</summary>
internal static class Fixtures
{
    public static string PathOf(string name) =>
        Path.Combine(SourceTree.Root, "tests/Gossip.Host.Tests/Compatibility", name);
}
