using System.Runtime.InteropServices;
using System.Text;

namespace Gossip.Host.Output;

/// <summary>
/// Writes lines to a pipe and tells how many bytes its reader has taken. It does not use the
/// console's stream, which reports success for bytes that a closed pipe never accepted.
/// </summary>
internal sealed class CountedPipe
{
    // Values of Linux: F_GETPIPE_SZ, FIONREAD, POLLOUT, EINTR, EAGAIN and EPIPE.
    private const int GetPipeSize = 1032;
    private const nuint GetUnreadBytes = 0x541B;
    private const short Writable = 0x4;
    private const int Interrupted = 4;
    private const int WouldBlock = 11;
    private const int BrokenPipe = 32;

    private readonly int _file;
    private long _accepted;

    private CountedPipe(int file) => _file = file;

    /// <summary>Bytes of all lines so far, including those that came too late.</summary>
    public long Offered { get; private set; }

    /// <summary>Bytes that the reader has taken. This stays correct after it has gone.</summary>
    public long Taken =>
        Native.Ioctl(_file, GetUnreadBytes, out var unread) == 0 ? _accepted - unread : 0;

    /// <summary>Returns null unless the file is a pipe and the system is Linux.</summary>
    public static CountedPipe? Open(int file) =>
        OperatingSystem.IsLinux() && Native.Fcntl(file, GetPipeSize) > 0 ? new(file) : null;

    /// <summary>Waits while the pipe is full, and drops the line if the reader has gone.</summary>
    /// <exception cref="CommandException">The pipe cannot be written.</exception>
    public void WriteLine(string line)
    {
        ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes($"{line}\n");
        var isBroken = _accepted < Offered;
        Offered += rest.Length;
        while (!isBroken && !rest.IsEmpty)
        {
            var written = (int)Native.Write(_file, in rest[0], (nuint)rest.Length);
            if (written >= 0)
            {
                _accepted += written;
                rest = rest[written..];
                continue;
            }

            switch (Marshal.GetLastPInvokeError())
            {
                case Interrupted:
                    break;
                case WouldBlock:
                    OutputPipe.Poll(_file, Writable, Timeout.Infinite);
                    break;
                case BrokenPipe:
                    isBroken = true;
                    break;
                case var error:
                    throw Terminal.CannotWrite(Marshal.GetPInvokeErrorMessage(error));
            }
        }
    }

    private static class Native
    {
        [DllImport("libc", EntryPoint = "fcntl")]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        public static extern int Fcntl(int file, int command);

        [DllImport("libc", EntryPoint = "ioctl")]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        public static extern int Ioctl(int file, nuint request, out int value);

        [DllImport("libc", EntryPoint = "write", SetLastError = true)]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        public static extern nint Write(int file, in byte bytes, nuint count);
    }
}
