using System.Runtime.InteropServices;
using Gossip.Host.Platform;

namespace Gossip.Host.Output;

/// <summary>
/// Detects that the reader of standard output has gone (<c>gossip tail news | head -1</c>). .NET
/// does not report this when it writes into the pipe, and commands that follow would never end.
/// </summary>
internal sealed class OutputPipe : IDisposable
{
    private const int StandardOutput = 1;
    private const short Error = 0x8;
    private const short HungUp = 0x10;

    // Timeout of poll, after which the thread checks whether it has been cancelled.
    private const int PatienceMilliseconds = 1000;

    private readonly CancellationTokenSource _closed;

    public OutputPipe(CancellationToken stop)
    {
        _closed = CancellationTokenSource.CreateLinkedTokenSource(stop);
        if (Console.IsOutputRedirected)
        {
            new Thread(Watch) { IsBackground = true, Name = "output pipe" }.Start();
        }
    }

    /// <summary>Cancelled when the reader has gone, or when the command is stopped.</summary>
    public CancellationToken Token => _closed.Token;

    /// <summary>Whether the reader has gone. It may not have read what was written last.</summary>
    public static bool IsClosed => Console.IsOutputRedirected && IsClosedWithin(0);

    public void Dispose() => _closed.Cancel();

    /// <summary>Waits for events of a file, or its end; returns the events that happened.</summary>
    public static int Poll(int file, short events, int milliseconds)
    {
        var descriptor = new PollDescriptor { File = file, Asked = events };
        return Native.Poll(ref descriptor, 1, milliseconds) > 0 ? descriptor.Happened : 0;
    }

    private void Watch()
    {
        while (!_closed.IsCancellationRequested)
        {
            if (IsClosedWithin(PatienceMilliseconds))
            {
                _closed.Cancel();
            }
            else if (OperatingSystem.IsWindows())
            {
                _closed.Token.WaitHandle.WaitOne(PatienceMilliseconds);
            }
        }
    }

    /// <summary>Windows cannot wait for this, and answers at once.</summary>
    private static bool IsClosedWithin(int milliseconds) => OperatingSystem.IsWindows()
        ? WindowsConsole.IsPipeClosed(StandardOutput)
        : (Poll(StandardOutput, 0, milliseconds) & (Error | HungUp)) != 0;

    [StructLayout(LayoutKind.Sequential)]
    private struct PollDescriptor
    {
        public int File;
        public short Asked;
        public short Happened;
    }

    private static class Native
    {
        [DllImport("libc", EntryPoint = "poll")]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        public static extern int Poll(ref PollDescriptor descriptors, nuint count, int timeout);
    }
}
