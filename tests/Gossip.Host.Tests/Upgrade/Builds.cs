using Gossip.Tests;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>The builds of the gossip command that upgrade tests run beside each other.</summary>
internal static class Builds
{
    public const string Current = "current";

    public const string FirstRelease = "228347b";

    /// <summary>The oldest release that every later one must replicate with.</summary>
    public const string OldestCompatible = "50a6274";

    /// <summary>Version 0.2.0.</summary>
    public const string FirstWithGroups = "b8309c05";

    /// <summary>Version 0.3.0.</summary>
    public const string FirstWithMqtt = "e742d7bf";

    /// <summary>Version 0.4.0.</summary>
    public const string FirstWithRequests = "56e5b473";

    /// <summary>Version 0.5.0.</summary>
    public const string FirstWithSeats = "cf43580c";

    public static string FolderOf(string build) => build == Current
        ? AppContext.BaseDirectory
        : Path.Combine(SourceTree.Root, "artifacts", "releases", build);

    /// <summary>Returns why a test of these releases is skipped, or null if it can run.</summary>
    public static string? ReasonToSkip(string[] releases) => releases
        .Where(release => !File.Exists(Path.Combine(FolderOf(release), "gossip.dll")))
        .Select(release => $"Release {release} is not built. Run: .ci/release {release}")
        .FirstOrDefault();
}

/// <summary>A fact that is skipped unless the given releases are built.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ReleaseFactAttribute : FactAttribute
{
    public ReleaseFactAttribute(params string[] releases) => Skip = Builds.ReasonToSkip(releases);
}
