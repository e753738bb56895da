namespace Gossip.Actors.Node.Frame.Problems;

/// <summary>Watches the free space on the disk of the data directory. Thread-safe.</summary>
internal sealed class DiskSpace(string directory, TimeProvider time)
{
    /// <summary>On a large disk, this leaves a busy node about an hour.</summary>
    private const long ReserveMax = 5L << 30;

    /// <summary>On a small disk, the reserve is this part of it.</summary>
    private const int ReserveDivisor = 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private volatile Reading? _last;

    /// <summary>Returns the free and the total bytes. Only tests change it.</summary>
    public Func<DriveInfo, (long Free, long Total)> Measure { get; set; } =
        static drive => (drive.AvailableFreeSpace, drive.TotalSize);

    /// <summary>Null if the system does not tell.</summary>
    public long? FreeBytes => Read().Space?.Free;

    public IEnumerable<NodeProblem> FindProblems() =>
        Read().Space is var (free, total) && free < Math.Min(total / ReserveDivisor, ReserveMax)
            ?
            [
                new(
                    NodeProblemCodes.DiskNearlyFull,
                    $"The disk of the data directory has only {free >> 20} MiB left. When it is "
                    + "full, the node can neither publish nor replicate.",
                    "Enlarge the disk, or limit what the node keeps with retention.keep and "
                    + "retention.bytes-max. Then run gossip store compact while it is stopped."),
            ]
            : [];

    private Reading Read()
    {
        if (_last is { } last && time.GetElapsedTime(last.At) < Interval)
        {
            return last;
        }

        try
        {
            return _last = new(time.GetTimestamp(), Measure(new(Path.GetFullPath(directory))));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException
            or ArgumentException)
        {
            // A missing directory is reported with its files, and Windows measures no share.
            return _last = new(time.GetTimestamp(), null);
        }
    }

    private sealed record Reading(long At, (long Free, long Total)? Space);
}
