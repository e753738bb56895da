using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;

namespace Gossip.Simulation.Scenarios;

/// <summary>An entry of a <see cref="GroupWorld"/>.</summary>
/// <param name="entry">As the state machine gets it.</param>
/// <param name="bit">Stands for the entry in sets.</param>
/// <param name="past">The entries that precede it causally.</param>
internal sealed class ModelEntry(Entry entry, ulong bit, ulong past)
{
    public Entry Entry => entry;

    public Dot Dot => entry.Dot;

    public LogKey Log { get; } = LogKey.Of(entry.Dot.Log);

    public ulong Bit => bit;

    public ulong Past => past;

    /// <summary>Whether any node has gone on without it, so that it may be handled late.</summary>
    public bool WasLacked { get; set; }

    public List<ModelMessage> Messages { get; } = [];
}

/// <summary>A message, and what has happened to it.</summary>
internal sealed class ModelMessage(ModelEntry entry, int index, int bucket)
{
    public ModelEntry Entry => entry;

    public int Index => index;

    public int Bucket => bucket;

    public MessageRange Range => MessageRange.Of(entry.Log, Slot, entry.Messages.Count);

    /// <summary>The number of attempts that will still fail.</summary>
    public int Failures { get; set; }

    /// <summary>The attempts that have failed.</summary>
    public int FailedRuns { get; set; }

    /// <summary>While this is set, its handler returns only if its worker leaves.</summary>
    public bool Hangs { get; set; }

    /// <summary>Whether a fault has made its handler misbehave.</summary>
    public bool WasSpoiled { get; set; }

    /// <summary>Whether its handler ends its process.</summary>
    public bool IsFatal { get; set; }

    /// <summary>The processes that ended while it was the only message running.</summary>
    public int LoneDeaths { get; set; }

    /// <summary>Its partition key; null for none.</summary>
    public required string? Key { get; init; }

    /// <summary>Whether its handler takes long enough to be set aside.</summary>
    public bool IsSlow { get; init; }

    /// <summary>Whether an operator has told the group to give up on it.</summary>
    public bool IsGivenUp { get; set; }

    public required string Type { get; init; }

    /// <summary>The process that last handled it or wrote its dead letter; else null.</summary>
    public GroupCoordinator? FinishedBy { get; set; }

    public TimeSpan FinishedAt { get; set; }

    public bool IsDeadLetter { get; set; }

    public bool IsSentBack { get; set; }

    private MessageSlot Slot => new(entry.Dot.Seq, index);

    public bool Precedes(ModelMessage other) =>
        (other.Entry.Past & entry.Bit) != 0 || (other.Entry == entry && index < other.Index);

    public bool IsIn(MessageFrontier set) => set.Contains(entry.Log, Slot, Buckets.Bit(bucket));

    public override string ToString() => $"{entry.Dot}.{index} in bucket {bucket}";
}
