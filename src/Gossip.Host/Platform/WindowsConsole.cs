using System.Runtime.InteropServices;

namespace Gossip.Host.Platform;

/// <summary>Standard output and error on Windows. Streams have their Unix numbers.</summary>
internal static class WindowsConsole
{
    /// <summary>
    /// Makes a console interpret escape sequences. Returns false if it cannot, as with the legacy
    /// console.
    /// </summary>
    public static bool TryEnableEscapes(int stream)
    {
        const uint ProcessedOutput = 0x1;
        const uint VirtualTerminalProcessing = 0x4;
        var handle = HandleOf(stream);
        return GetConsoleMode(handle, out var mode) != 0
            && SetConsoleMode(handle, mode | ProcessedOutput | VirtualTerminalProcessing) != 0;
    }

    /// <summary>Whether the stream is a pipe whose reader has closed its end.</summary>
    public static bool IsPipeClosed(int stream)
    {
        // FILE_PIPE_LOCAL_INFORMATION has ten 32-bit fields, and NamedPipeState is the ninth.
        const int FilePipeLocalInformation = 24;
        const uint Closing = 4;
        var ioStatusBlock = new nint[2];
        var fields = new uint[10];
        var status = NtQueryInformationFile(
            HandleOf(stream), ioStatusBlock, fields, fields.Length * sizeof(uint),
            FilePipeLocalInformation);
        return status == 0 && fields[8] == Closing;
    }

    /// <summary>STD_INPUT_HANDLE is -10, STD_OUTPUT_HANDLE -11, and STD_ERROR_HANDLE -12.</summary>
    private static nint HandleOf(int stream) => GetStdHandle(-10 - stream);

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern nint GetStdHandle(int which);

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int GetConsoleMode(nint console, out uint mode);

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int SetConsoleMode(nint console, uint mode);

    [DllImport("ntdll.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int NtQueryInformationFile(
        nint file, [Out] nint[] ioStatusBlock, [Out] uint[] information, int length, int kind);
}
