using System.Globalization;

namespace Gossip.Benchmarks.Cluster;

/// <summary>What does the kernel say that processes took? Linux only, as the figures are.</summary>
internal static class Machine
{
    private const double TicksPerSecond = 100;

    /// <summary>User, nice, system and both kinds of interrupts.</summary>
    private static readonly int[] Busy = [1, 2, 3, 6, 7];

    /// <summary>User and system time of a process.</summary>
    public static double CpuSeconds(int process) =>
        CpuSecondsIn(File.ReadAllText($"/proc/{process}/stat"));

    /// <summary>The time of the thread that optimizes code in the background, or 0.</summary>
    public static double CompilerSeconds(int process) =>
        Directory.GetDirectories($"/proc/{process}/task").Select(StatisticsOf)
            .Where(text => text.Contains("(.NET Tiered", StringComparison.Ordinal))
            .Sum(CpuSecondsIn);

    /// <summary>The bytes that a process has caused to be written to a disk.</summary>
    public static long DiskBytes(int process) => Field($"/proc/{process}/io", "write_bytes:");

    /// <summary>User and system time of everything that runs on this machine.</summary>
    public static double CpuSecondsOfAll()
    {
        var fields = File.ReadLines("/proc/stat").First().Split(
            ' ', StringSplitOptions.RemoveEmptyEntries);
        return Busy.Sum(i => Number(fields[i])) / TicksPerSecond;
    }

    public static long MemoryBytes(int process) => StatusBytes(process, "VmRSS:");

    public static long MemoryBytesMax(int process) => StatusBytes(process, "VmHWM:");

    /// <summary>Makes the peak of this process begin again at its present memory.</summary>
    public static void ResetOwnMemoryBytesMax() => File.WriteAllText("/proc/self/clear_refs", "5");

    public static int OpenFiles(int process) =>
        Directory.GetFileSystemEntries($"/proc/{process}/fd").Length;

    /// <summary>Everything that went over the loopback, with TCP's and IP's headers.</summary>
    public static long LoopbackBytes()
    {
        var line = File.ReadLines("/proc/net/dev").First(l => l.TrimStart().StartsWith(
            "lo:", StringComparison.Ordinal));
        return Number(line[(line.IndexOf(':') + 1)..].Split(
            ' ', StringSplitOptions.RemoveEmptyEntries)[0]);
    }

    public static double LoadAverage() => double.Parse(
        File.ReadAllText("/proc/loadavg").Split(' ')[0], CultureInfo.InvariantCulture);

    /// <summary>The flags with which a process has opened each of its files.</summary>
    public static IEnumerable<int> OpenFileFlags(int process) =>
        Directory.GetFiles($"/proc/{process}/fdinfo")
            .SelectMany(file => ReadIfPresent(file).Split('\n'))
            .Where(line => line.StartsWith("flags:", StringComparison.Ordinal))
            .Select(line => Convert.ToInt32(line.Split('\t')[1], fromBase: 8));

    private static string StatisticsOf(string thread) =>
        ReadIfPresent(Path.Combine(thread, "stat"));

    private static string ReadIfPresent(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (IOException)
        {
            // The thread has ended, or the file was closed, since it was listed.
            return "";
        }
    }

    private static double CpuSecondsIn(string statistics)
    {
        // The name in parentheses may hold blanks: fields are counted behind it.
        var fields = statistics[(statistics.LastIndexOf(')') + 2)..].Split(' ');
        return (Number(fields[11]) + Number(fields[12])) / TicksPerSecond;
    }

    private static long StatusBytes(int process, string name) =>
        1024 * Field($"/proc/{process}/status", name);

    private static long Field(string path, string name) => Number(
        File.ReadLines(path)
            .First(l => l.StartsWith(name, StringComparison.Ordinal))
            .Split((char[])[' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1]);

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
