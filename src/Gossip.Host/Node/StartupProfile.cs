using System.Runtime;
using System.Security.Cryptography;

namespace Gossip.Host.Node;

/// <summary>
/// Shortens a start, most of which is compiling: another core compiles the methods that the last
/// start needed, ahead of their use. Published as a single file, .NET 10.0.12 records nothing.
/// </summary>
internal static class StartupProfile
{
    public const string Name = "startup.profile";

    /// <summary>Replays the profile in a data directory, and records the next.</summary>
    public static void Begin(string? directory) => With(directory, file =>
    {
        DiscardIfChanged(file);
        ProfileOptimization.SetProfileRoot(Path.GetDirectoryName(file)!);
        ProfileOptimization.StartProfile(Name);
    });

    /// <summary>Writes the profile now, so that a start after a crash has one too.</summary>
    public static void End(string? directory) => With(directory, file =>
    {
        ProfileOptimization.StartProfile(null);
        File.WriteAllText(SumFileOf(file), SumOf(file));
    });

    /// <summary>A damaged profile can end the process in .NET 10.0.12, at every start.</summary>
    internal static void DiscardIfChanged(string file)
    {
        if (File.Exists(file)
            && !(File.Exists(SumFileOf(file)) && File.ReadAllText(SumFileOf(file)) == SumOf(file)))
        {
            File.Delete(file);
        }
    }

    private static string SumFileOf(string file) => $"{file}.sha256";

    private static string SumOf(string file) =>
        Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(file)));

    private static void With(string? directory, Action<string> work)
    {
        try
        {
            if (directory is not null)
            {
                work(Path.GetFullPath(Path.Combine(directory, Name)));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The start is only slower; the node itself reports a directory that it cannot use.
        }
    }
}
