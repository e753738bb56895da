using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation;

/// <summary>The row and the tables of one seat.</summary>
internal sealed class SimulatedSeat(Disk disk, string key)
{
    /// <summary>All simulated instances are of one release.</summary>
    public const int Format = 1;

    public Disk Disk => disk;

    public string Key => key;

    public string File => Path.Combine(disk.Path, SqliteStore.FileName);

    /// <summary>Without the values that the server computes.</summary>
    public required Seat Row { get; set; }

    public TimeSpan RenewedAt { get; set; }

    public TimeSpan UsedAt { get; set; }

    /// <summary>What this seat has read of the others.</summary>
    public ImmutableDictionary<long, SeatReading> Readings { get; set; } = [];

    /// <summary>Identifies the last transaction in the tables.</summary>
    public object? LastCommit { get; set; }

    /// <summary>The run of the server in which a store has last opened or closed the tables.
    /// </summary>
    public int? RunMark { get; set; }

    /// <summary>How many sessions keep other seats from reading the tables.</summary>
    public int Locks { get; set; }

    public bool IsDeleted { get; private set; }

    public bool IsHeldBy(Seat taken) => !IsDeleted && Row.Claim == taken.Claim;

    public void Delete()
    {
        IsDeleted = true;
        disk.Load([]);
    }

    public SimulatedSeat CopyTo(Disk other)
    {
        other.Load(disk.CreateImage());
        return new(other, key)
        {
            Row = Row,
            RenewedAt = RenewedAt,
            UsedAt = UsedAt,
            Readings = Readings,
            RunMark = RunMark,
        };
    }

    /// <summary>Returns what brings back the present state.</summary>
    public Action CreateImage()
    {
        var files = disk.CreateImage();
        var state = (Row, RenewedAt, UsedAt, Readings, LastCommit, RunMark);
        return () =>
        {
            disk.Load(files);
            (Row, RenewedAt, UsedAt, Readings, LastCommit, RunMark) = state;
            IsDeleted = false;
        };
    }
}
