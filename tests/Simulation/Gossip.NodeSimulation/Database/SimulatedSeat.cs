using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.NodeSimulation;

/// <summary>One seat in the list.</summary>
/// <param name="disk">Stands for the seat's own rows in the checks, and has no files.</param>
/// <param name="key">Its private key.</param>
internal sealed class SimulatedSeat(Disk disk, string key)
{
    public Disk Disk => disk;

    public string Key => key;

    /// <summary>Without the values that the server computes.</summary>
    public required Seat Row { get; set; }

    public TimeSpan RenewedAt { get; set; }

    public TimeSpan UsedAt { get; set; }

    /// <summary>Identifies the last transaction of its writer.</summary>
    public object? LastCommit { get; set; }

    public bool IsDeleted { get; private set; }

    public bool IsHeldBy(Seat taken) => !IsDeleted && Row.Claim == taken.Claim;

    public void Delete()
    {
        IsDeleted = true;
        disk.Load([]);
    }

    public SimulatedSeat CopyTo(Disk other) =>
        new(other, key) { Row = Row, RenewedAt = RenewedAt, UsedAt = UsedAt };

    /// <summary>Returns what brings back the present state.</summary>
    public Action CreateImage()
    {
        var state = (Row, RenewedAt, UsedAt, LastCommit);
        return () =>
        {
            disk.Load([]);
            (Row, RenewedAt, UsedAt, LastCommit) = state;
            IsDeleted = false;
        };
    }
}
