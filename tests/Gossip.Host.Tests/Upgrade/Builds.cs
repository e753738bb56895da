using Gossip.Tests;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>The builds of the gossip command that upgrade tests run beside each other.</summary>
internal static class Builds
{
    public const string Current = "current";

    public const string LastRelease = ReleaseLists.LastRelease;

    public static string FolderOf(string build) => build == Current
        ? AppContext.BaseDirectory
        : Path.Combine(SourceTree.Root, "artifacts", "releases", build);
}
