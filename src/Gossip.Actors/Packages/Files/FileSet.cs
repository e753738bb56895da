namespace Gossip.Actors.Packages;

/// <summary>Files that are reloaded together, and the rules for reading them.</summary>
/// <param name="Name">The path that the settings give.</param>
/// <param name="List">Returns the paths of the files, which can vary for a directory.</param>
internal sealed record FileSet(string Name, Func<IEnumerable<string>> List)
{
    /// <summary>
    /// The default holds some 400,000 users, and keeps a wrong path from filling the memory.
    /// </summary>
    public int BytesMax { get; init; } = 64 << 20;

    /// <summary>The file that counts as unreadable if other users have access to it.</summary>
    public string? PrivatePath { get; init; }

    /// <summary>Whether a file that does not end with a line feed may be cut off.</summary>
    public bool EndsWithLineFeed { get; init; }

    /// <summary>Turns the reason why a file is unreadable into an error message.</summary>
    public Func<string, string> DescribeUnreadable { get; init; } =
        reason => $"{Name} cannot be read. {reason}";
}
