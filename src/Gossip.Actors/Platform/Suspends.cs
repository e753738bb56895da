using System.Runtime.InteropServices;

namespace Gossip.Actors.Platform;

/// <summary>Reads how long the machine has slept, which the timestamps of .NET leave out.</summary>
internal static class Suspends
{
    // CLOCK_BOOTTIME and CLOCK_MONOTONIC.
    private const int LinuxWithSleep = 7;
    private const int LinuxWithoutSleep = 1;

    // CLOCK_MONOTONIC_RAW and CLOCK_UPTIME_RAW.
    private const int MacWithSleep = 4;
    private const int MacWithoutSleep = 8;

    /// <summary>
    /// Returns the total since the machine started. It is too low if the thread is interrupted, and
    /// never too high. On Windows, it is zero, because timestamps include a sleep there.
    /// </summary>
    public static TimeSpan ReadTotal() =>
        OperatingSystem.IsLinux() ? ReadDifference(LinuxWithSleep, LinuxWithoutSleep)
        : OperatingSystem.IsMacOS() ? ReadDifference(MacWithSleep, MacWithoutSleep)
        : TimeSpan.Zero;

    private static TimeSpan ReadDifference(int withSleep, int withoutSleep) =>
        GetTime(withSleep, out var total) == 0 && GetTime(withoutSleep, out var awake) == 0
            ? total.ToTimeSpan() - awake.ToTimeSpan()
            : TimeSpan.Zero;

    [DllImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetTime(int clock, out Time time);

    /// <summary>The size leaves room for systems with 32 bits whose times have 64.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 16)]
    private struct Time
    {
        public nint Seconds;
        public nint Nanoseconds;

        public readonly TimeSpan ToTimeSpan() => new(
            (Seconds * TimeSpan.TicksPerSecond) + (Nanoseconds / TimeSpan.NanosecondsPerTick));
    }
}
