namespace Gossip.Actors.Storage;

/// <summary>How a node uses a file, which decides when the file is checked, and how.</summary>
internal enum FileRole
{
    /// <summary>The path must name the same file.</summary>
    Kept,

    /// <summary>As <see cref="Kept"/>, and commits write to it through an open handle.</summary>
    Open,

    /// <summary>
    /// As <see cref="Open"/>, and the file never shrinks. An older copy that is written over it
    /// keeps its identity, but is usually shorter.
    /// </summary>
    Database,
}

/// <summary>A file of a <see cref="FileWatch"/>. Not thread-safe.</summary>
/// <param name="path">The full path.</param>
/// <param name="isSame">Tells whether the file is still in place.</param>
internal sealed class WatchedFile(string path, Func<bool> isSame)
{
    public string Path => path;

    /// <summary>Remembers which file a path names; returns null when there is none.</summary>
    public static WatchedFile? Of(string path, FileRole role)
    {
        if (FileIdentity.Find(path) is not var (identity, length))
        {
            return null;
        }

        return new(path, () =>
        {
            if (FileIdentity.Find(path) is not { } now || now.Identity != identity
                || (role == FileRole.Database && now.Length < length))
            {
                return false;
            }

            length = now.Length;
            return true;
        });
    }

    /// <summary>Describes what happened to the file; null when it is still in place.</summary>
    public string? FindProblem() =>
        isSame() ? null : $"'{path}' was {(File.Exists(path) ? "replaced" : "removed")}";
}
