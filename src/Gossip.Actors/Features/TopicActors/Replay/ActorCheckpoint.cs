using Google.Protobuf;
using Gossip.Actors.Features.TopicActors.State;
using Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>
/// A state of a topic actor that is kept in memory, so that a restart after a failure replays few
/// messages. Some checkpoints are also written as snapshots.
/// </summary>
/// <param name="Position">The last position that the state includes.</param>
/// <param name="Entry">The entry at that position.</param>
/// <param name="Events">The number of the last event that the state includes.</param>
/// <param name="History">The history from which the state was built.</param>
/// <param name="State">The state.</param>
/// <param name="Unknown">The messages that the state lacks.</param>
internal sealed record ActorCheckpoint(
    long Position, EntryId Entry, long Events, DeliveryHistory History, SavedState State,
    ActorUnknownTypes? Unknown)
{
    /// <summary>Few enough to replay, and enough to make saving a small state negligible.</summary>
    private const int MessagesMin = 100;

    /// <summary>Saving this many bytes takes about as long as delivering one entry.</summary>
    private const int BytesPerMessage = 256;

    /// <summary>See <see cref="HandledSlots"/>.</summary>
    public ActorHandledSlots? Handled { get; init; }

    /// <summary>The number of messages after which the next checkpoint is worth its cost.</summary>
    public static int IntervalAfter(SavedState state) => state.Encoding == ActorStateEncoding.None
        ? 1
        : Math.Max(MessagesMin, state.Bytes.Length / BytesPerMessage);

    public static SavedState StateIn(ActorSnapshot snapshot) => new(
        snapshot.State.Memory, snapshot.Encoding, Math.Max(1, (int)snapshot.StateVersion),
        snapshot.Shape);

    /// <summary>Returns it as a snapshot, without the positions that are skipped.</summary>
    public ActorSnapshot ToSnapshot() => new()
    {
        Version = SnapshotFormat.Version,
        Position = (ulong)Position,
        Entry = ByteString.CopyFrom(Entry.Hash.ToArray()),
        Events = (ulong)Events,
        TakenBack = (ulong)History.TakenBack,
        Forgotten = (ulong)History.Forgotten,
        Encoding = State.Encoding,
        StateVersion = (uint)State.Version,
        Shape = { State.Shape.ToDictionary() },
        State = UnsafeByteOperations.UnsafeWrap(State.Bytes),
        Unknown = Unknown,
        Handled = Handled,
    };
}
