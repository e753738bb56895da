using System.Diagnostics;
using Gossip.Actors;
using Gossip.Actors.Platform.Files;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Checks the data directory: whether it can be written, on what file system it lies, how much room
/// is left, and how long a synchronous write takes. A publish waits for one.
/// </summary>
internal static class StorageCheck
{
    private const string Name = "storage";
    private const int Writes = 20;
    private const long RoomMin = 1L << 30;

    /// <summary>A node that waits longer for each commit is slow to publish one by one.</summary>
    private static readonly TimeSpan WriteTimeMax = TimeSpan.FromMilliseconds(50);

    public static Finding OfSeat => new(
        Name, FindingLevel.Ok,
        "The key and the messages are in the shared database, so the node needs no disk. This "
        + "check does not connect to the database; a running node is ready only if it can write.");

    public static IEnumerable<Finding> Run(GossipOptions options)
    {
        if (options.DataDirectory is not { } directory)
        {
            return options.Database is null
                ? [new(Name, FindingLevel.Ok, "The node has its key and its messages in memory.")]
                : [new(Name, FindingLevel.Warning,
                    "The node gets a new key at each start. Set data-directory.")];
        }

        var path = Path.GetFullPath(directory);
        try
        {
            return [.. Examine(path, ExistingPart(path))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [new(Name, FindingLevel.Failure,
                $"{path} is not writable: " + PrivateFile.Explain(e,
                    "Give the node's user write permission, or choose another data directory"))];
        }
    }

    private static IEnumerable<Finding> Examine(string path, string existing)
    {
        var time = TimeOfWrite(existing);
        var drive = new DriveInfo(existing);
        var (room, system) = (drive.AvailableFreeSpace, drive.DriveFormat);
        yield return new(
            Name, time > WriteTimeMax ? FindingLevel.Warning : FindingLevel.Ok,
            $"{path} is writable. A synchronous write takes {time.TotalMilliseconds:0.0} ms"
            + (time > WriteTimeMax
                ? ", and each publish waits for one. Use a faster disk, or publish many messages "
                    + "at once."
                : "."));
        if (room < RoomMin)
        {
            yield return new(Name, FindingLevel.Warning,
                $"Only {room >> 20} MiB of disk space is free. A node that cannot write refuses to "
                + "publish. Free up space, or limit what is stored with gossip.retention.");
        }

        if (NetworkFileSystem.WarningForFormat(system) is { } warning)
        {
            yield return new(Name, FindingLevel.Failure, warning);
        }
    }

    /// <summary>The directory, or the nearest one above it that exists.</summary>
    private static string ExistingPart(string path) => Directory.Exists(path)
        ? path
        : ExistingPart(Path.GetDirectoryName(path)!);

    /// <summary>The median of some writes of 4 KiB, each on the disk before it returns.</summary>
    private static TimeSpan TimeOfWrite(string directory)
    {
#pragma warning disable RS0030 // It measures the real disk, with a file that nothing else sees.
        var file = Path.Combine(directory, $".gossip-doctor-{Path.GetRandomFileName()}");
        using var stream = new FileStream(
            file, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0,
            FileOptions.WriteThrough | FileOptions.DeleteOnClose);
        var block = new byte[4096];
        var times = new TimeSpan[Writes];
        for (var i = 0; i < Writes; i++)
        {
            var began = Stopwatch.GetTimestamp();
            stream.Write(block);
            times[i] = Stopwatch.GetElapsedTime(began);
        }

        Array.Sort(times);
        return times[Writes / 2];
#pragma warning restore RS0030
    }
}
