using System.Runtime.InteropServices;

namespace Gossip.Benchmarks.Cluster;

/// <summary>
/// Makes every fsync and fdatasync of this process, and of all that it starts afterwards, take
/// longer. A seccomp filter holds each call in the kernel until a thread of ours lets it continue.
/// That reaches programs that bypass the C library, such as etcd, and any number of calls can wait
/// at once, as on separate disks. See seccomp_unotify(2).
/// </summary>
internal static unsafe class FlushDelay
{
    private const int SetNoNewPrivileges = 38;
    private const int SetTimerSlack = 29;
    private const int SetFilter = 1;

    /// <summary>TSYNC, SPEC_ALLOW, NEW_LISTENER, TSYNC_ESRCH and WAIT_KILLABLE_RECV.</summary>
    private const int FilterFlags = 1 | 4 | 8 | 16 | 32;

    private const ushort LoadWord = 0x20;
    private const ushort JumpIfEqual = 0x15;
    private const ushort Return = 0x06;
    private const uint Allow = 0x7FFF0000;
    private const uint Notify = 0x7FC00000;

    private const nuint ReceiveNotification = 0xC0502100;
    private const nuint SendResponse = 0xC0182101;
    private const uint ContinueCall = 1;
    private const short Readable = 1;

    /// <summary>O_DSYNC, which is also a part of O_SYNC.</summary>
    private const int SynchronousWrites = 0x1000;

    private static readonly TimeProvider Time = TimeProvider.System;

    /// <summary>The delay lasts until the process ends. Zero changes nothing.</summary>
    public static void Start(TimeSpan delay)
    {
        if (delay < TimeSpan.Zero)
        {
            throw new BenchmarkException("--flush-delay cannot be negative.");
        }

        if (delay > TimeSpan.Zero)
        {
            var listener = InstallFilter();
            new Thread(() => HoldFlushes(listener, delay)) { IsBackground = true }.Start();
        }
    }

    /// <summary>Fails if a process has a file open whose writes flush without such a call.
    /// </summary>
    public static void CheckReaches(IEnumerable<int> processes, TimeSpan delay)
    {
        if (delay > TimeSpan.Zero && processes.SelectMany(Machine.OpenFileFlags)
            .Any(flags => (flags & SynchronousWrites) != 0))
        {
            throw new BenchmarkException(
                "--flush-delay cannot delay a system that writes with O_SYNC or O_DSYNC.");
        }
    }

    private static int InstallFilter()
    {
        var (seccomp, fsync, fdatasync) = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => (317, 74u, 75u),
            Architecture.Arm64 => (277, 82u, 83u),
            _ => throw new BenchmarkException("--flush-delay needs an x64 or Arm64 processor."),
        };
        const int Length = 5;
        var instructions = stackalloc Instruction[Length]
        {
            new(LoadWord, 0, 0, 0),
            new(JumpIfEqual, 2, 0, fsync),
            new(JumpIfEqual, 1, 0, fdatasync),
            new(Return, 0, 0, Allow),
            new(Return, 0, 0, Notify),
        };
        var filter = new Filter(Length, (nint)instructions);
        _ = Prctl(SetNoNewPrivileges, 1, 0, 0, 0);
        var listener = (int)Syscall(seccomp, SetFilter, FilterFlags, &filter);
        return listener >= 0 ? listener : throw new BenchmarkException(
            "--flush-delay needs the seccomp notifications of Linux 5.19 or later: "
            + Marshal.GetLastPInvokeErrorMessage());
    }

    private static void HoldFlushes(int listener, TimeSpan delay)
    {
        // By default, the kernel may end each wait 50 microseconds late.
        _ = Prctl(SetTimerSlack, 1, 0, 0, 0);
        var held = new Queue<(ulong Id, long Since)>();
        while (true)
        {
            var wait = held.TryPeek(out var oldest)
                ? delay - Time.GetElapsedTime(oldest.Since)
                : TimeSpan.FromHours(1);
            if (wait <= TimeSpan.Zero)
            {
                Release(listener, held.Dequeue().Id);
            }
            else if (Receive(listener, wait) is { } id)
            {
                held.Enqueue((id, Time.GetTimestamp()));
            }
        }
    }

    /// <summary>Returns the id of the next flush, or null if none began in this time.</summary>
    private static ulong? Receive(int listener, TimeSpan wait)
    {
        var request = new PollRequest(listener, Readable, 0);
        var (seconds, ticks) = Math.DivRem(wait.Ticks, TimeSpan.TicksPerSecond);
        var timeout = new Timespec(seconds, ticks * TimeSpan.NanosecondsPerTick);
        var notification = default(Notification);
        return Poll(&request, 1, &timeout, null) > 0
            && Ioctl(listener, ReceiveNotification, &notification) == 0
            ? notification.Id
            : null;
    }

    private static void Release(int listener, ulong id)
    {
        // This fails only if the caller has been killed in the meantime.
        var response = new Response(id, 0, 0, ContinueCall);
        _ = Ioctl(listener, SendResponse, &response);
    }

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int Prctl(int option, nuint value, nuint third, nuint fourth, nuint last);

    [DllImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static extern nint Syscall(nint number, nint operation, nint flags, Filter* filter);

    [DllImport("libc", EntryPoint = "ppoll")]
    private static extern int Poll(PollRequest* requests, nuint count, Timespec* wait, void* mask);

    [DllImport("libc", EntryPoint = "ioctl")]
    private static extern int Ioctl(int file, nuint request, void* argument);

    private readonly record struct Instruction(ushort Code, byte IfTrue, byte IfFalse, uint Value);

    private readonly record struct Filter(ushort Length, nint Instructions);

    private readonly record struct PollRequest(int File, short Events, short Happened);

    private readonly record struct Timespec(long Seconds, long Nanoseconds);

    [StructLayout(LayoutKind.Sequential, Size = 80)]
    private readonly record struct Notification(ulong Id);

    private readonly record struct Response(ulong Id, long Value, int Error, uint Flags);
}
