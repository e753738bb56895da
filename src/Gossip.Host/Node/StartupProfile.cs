using System.Runtime;

namespace Gossip.Host.Node;

/// <summary>
/// Shortens a start, most of which is compiling: another core compiles the methods that the last
/// start needed, ahead of their use. The runtime ignores a file that it cannot read or write;
/// published as a single file, .NET 10.0.12 records nothing.
/// </summary>
internal static class StartupProfile
{
    /// <summary>Replays the profile in a data directory, and records the next.</summary>
    public static void Begin(string? directory)
    {
        if (directory is not null)
        {
            ProfileOptimization.SetProfileRoot(Path.GetFullPath(directory));
            ProfileOptimization.StartProfile("startup.profile");
        }
    }

    /// <summary>Writes the profile now, so that a start after a crash has one too.</summary>
    public static void End() => ProfileOptimization.StartProfile(null);
}
