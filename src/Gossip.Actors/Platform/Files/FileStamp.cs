namespace Gossip.Actors.Platform.Files;

/// <summary>
/// On Windows and macOS, a text that stays the same only while a closed file is neither changed,
/// moved, copied nor restored. It is separate from <see cref="FileIdentity"/>, where a wrong answer
/// stops a running node. A stamp that is missing or differs in error costs only a new log.
/// </summary>
internal static class FileStamp
{
    /// <summary>Returns null on other systems, and on any failure or doubt.</summary>
    public static string? Of(string path) =>
        OperatingSystem.IsWindows() ? Of(path, WindowsFileStamp.Read)
        : OperatingSystem.IsMacOS() ? Of(path, MacFileStamp.Read)
        : null;

    internal static string? Of(string path, Func<string, string?> read)
    {
        try
        {
            // Only the path distinguishes a cloned volume that is mounted beside its original.
            var fullPath = Path.GetFullPath(path);
            return read(fullPath) is { } stamp ? $"{stamp} {fullPath}" : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException
            or InvalidOperationException or EntryPointNotFoundException or DllNotFoundException)
        {
            return null;
        }
    }
}
