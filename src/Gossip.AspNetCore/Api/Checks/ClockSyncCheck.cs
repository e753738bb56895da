using System.Runtime.InteropServices;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Asks the kernel whether something keeps the system's clock right. Linux only.</summary>
internal static class ClockSyncCheck
{
    private const string Name = "clock";

    /// <summary>The kernel's <c>TIME_ERROR</c>: nobody has corrected the clock for long.</summary>
    private const int TimeError = 5;

    /// <summary>More than <c>struct timex</c> takes on any platform.</summary>
    private const int TimexBytes = 512;

    public static IEnumerable<Finding> Run(TimeProvider time)
    {
        if (!OperatingSystem.IsLinux())
        {
            yield break;
        }

        // All zeros: it only reads.
        var state = Native.AdjustTime(new byte[TimexBytes]);
        if (state < 0)
        {
            yield break; // A sandbox forbids to ask.
        }

        yield return state == TimeError
            ? new(Name, FindingLevel.Warning,
                $"The clock shows {time.GetUtcNow():yyyy-MM-dd HH:mm:ss} UTC and is not "
                + "synchronized. Entries still replicate, but their timestamps can be wrong. Start "
                + "a time service, such as chrony or systemd-timesyncd.")
            : new(Name, FindingLevel.Ok, "The clock is synchronized.");
    }

    private static class Native
    {
        [DllImport("libc", EntryPoint = "adjtimex")]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        public static extern int AdjustTime(byte[] timex);
    }
}
