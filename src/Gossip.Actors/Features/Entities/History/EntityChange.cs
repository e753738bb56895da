using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.History;

/// <summary>What one command stored: the events in one payload of an entry.</summary>
internal sealed record EntityChange
{
    /// <summary>
    /// Most bytes of events that are kept in memory for each change: as many as the rest of it has.
    /// </summary>
    public const int EventsKeptMax = 256;

    /// <summary>Start of the id of the entry that holds it.</summary>
    public required UInt128 Entry { get; init; }

    public required Did Author { get; init; }

    /// <summary>Digest of the log, as in <see cref="EventId"/>.</summary>
    public required UInt128 Log { get; init; }

    public required long Seq { get; init; }

    public required int Payload { get; init; }

    /// <summary>The entry's time in Unix milliseconds.</summary>
    public required long Time { get; init; }

    /// <summary>
    /// Entries whose events the writer had applied, with all before them in their logs: the newest
    /// of each other log. Naming one by its id proves that it is older.
    /// </summary>
    public ImmutableArray<UInt128> Seen { get; init; } = [];

    /// <summary>
    /// Where the writer says that each of <see cref="Seen"/> stands; empty in a public topic. It is
    /// believed within a checkpoint, whose entries may be gone and come first anyway.
    /// </summary>
    public ImmutableArray<SeenLog> SeenAt { get; init; } = [];

    /// <summary>Identifies the command, so that it counts once; null: none was given.</summary>
    public string? CommandId { get; init; }

    public CommandMark Mark { get; init; }

    /// <summary>
    /// The encoded events; null when they are longer than <see cref="EventsKeptMax"/>, and read
    /// when they are applied.
    /// </summary>
    public ReadOnlyMemory<byte>? Events { get; init; }

    /// <summary>This change without events that are too long to be kept.</summary>
    public EntityChange Kept() =>
        Events is { Length: > EventsKeptMax } ? this with { Events = null } : this;

    [JsonIgnore]
    public Slot Slot => new(Seq, Payload);
}

/// <summary>An entry of a log, and all before it.</summary>
internal readonly record struct SeenLog(UInt128 Log, long Seq);

/// <summary>Where in its log a change stands.</summary>
internal readonly record struct Slot(long Seq, int Payload) : IComparable<Slot>
{
    public int CompareTo(Slot other) => (Seq, Payload).CompareTo((other.Seq, other.Payload));
}
