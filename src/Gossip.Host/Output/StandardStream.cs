using System.Runtime.InteropServices;

namespace Gossip.Host.Output;

/// <summary>Standard input, output and error of this process, by their numbers.</summary>
internal static class StandardStream
{
    public const int Input = 0;
    public const int Output = 1;
    public const int Error = 2;

    private const int GetFlags = 1;
    private const int CloseOnExec = 1;

    /// <summary>
    /// Whether the stream was closed when the process began (<c>gossip publish news
    /// &lt;&amp;-</c>). The runtime then opens a file of its own under this number, with the
    /// close-on-exec flag that no inherited stream can have.
    /// </summary>
    public static bool IsClosed(int stream) =>
        !OperatingSystem.IsWindows() && (Native.Fcntl(stream, GetFlags) & CloseOnExec) != 0;

    private static class Native
    {
        [DllImport("libc", EntryPoint = "fcntl")]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        public static extern int Fcntl(int file, int command);
    }
}
