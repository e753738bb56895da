using System.Runtime.InteropServices;
using System.Text;
using Gossip.Host.Platform;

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

    /// <summary>Whether standard output or error is a terminal with escape sequences.</summary>
    public static bool TakesEscapes(int stream) =>
        !(stream == Output ? Console.IsOutputRedirected : Console.IsErrorRedirected)
        && (!OperatingSystem.IsWindows() || WindowsConsole.TryEnableEscapes(stream));

    /// <summary>
    /// Makes standard output and error UTF-8. The encoding of the locale would replace characters
    /// of messages. A Windows console keeps its code page, in which it displays all bytes.
    /// </summary>
    public static void WriteUtf8()
    {
        if (!IsClosed(Output) && (!OperatingSystem.IsWindows() || Console.IsOutputRedirected))
        {
            Console.SetOut(WriterOf(Console.OpenStandardOutput()));
        }

        if (!IsClosed(Error) && (!OperatingSystem.IsWindows() || Console.IsErrorRedirected))
        {
            Console.SetError(WriterOf(Console.OpenStandardError()));
        }
    }

    private static StreamWriter WriterOf(Stream stream) =>
        new(stream, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false)) { AutoFlush = true };

    private static class Native
    {
        [DllImport("libc", EntryPoint = "fcntl")]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        public static extern int Fcntl(int file, int command);
    }
}
