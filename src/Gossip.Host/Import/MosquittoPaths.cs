namespace Gossip.Host.Import;

/// <summary>Finds the files of Mosquitto, which may run in a container, on this machine.</summary>
/// <param name="WorkingDirectory">Where relative paths begin outside a container.</param>
internal sealed record MosquittoPaths(string WorkingDirectory)
{
    public const string Advice = "If Mosquitto runs in a container, use --root or --volume.";

    /// <summary>Paths in the container, each with its place on this machine.</summary>
    public IReadOnlyList<(string Inside, string Outside)> Mounts { get; init; } = [];

    /// <summary>Reads HOST:CONTAINER, and ignores options such as :ro. Returns null if invalid.
    /// </summary>
    public static (string Inside, string Outside)? TryParseVolume(string text) =>
        text.LastIndexOf(":/", StringComparison.Ordinal) is > 0 and var at
            ? (text[(at + 1)..].Split(':')[0], text[..at])
            : null;

    /// <summary>
    /// Mosquitto starts at its working directory, not at that of its configuration. In its image,
    /// that is the root. The innermost mount decides.
    /// </summary>
    /// <returns>Null if there are mounts, but none has the path.</returns>
    public string? Resolve(string path)
    {
        var names = NamesIn(path);
        var candidates =
            from mount in Mounts
            let prefix = NamesIn(mount.Inside)
            where names.Take(prefix.Length).SequenceEqual(prefix)
            orderby prefix.Length descending
            select Path.Combine([WorkingDirectory, mount.Outside, .. names[prefix.Length..]]);
        return Mounts is []
            ? Path.Combine(WorkingDirectory, path)
            : candidates.Select(Path.GetFullPath).FirstOrDefault();
    }

    private static string[] NamesIn(string path) =>
        [.. path.Split('/').Where(name => name is not ("" or "."))];
}
