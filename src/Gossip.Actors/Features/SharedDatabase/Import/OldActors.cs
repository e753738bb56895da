using Google.Protobuf;
using Gossip.Actors.Features.TopicActors.Replay;
using Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>
/// Copies the snapshots and events of a topic's actors from an old seat's tables to its rows in the
/// shared ones, with positions of the shared order.
/// </summary>
internal sealed class OldActors(SqlSession session, OldTopic old, OldOrder order)
{
    /// <summary>A count of withdrawals that no topic has, so that its bearer is judged again.
    /// </summary>
    private const ulong Outdated = ulong.MaxValue;

    private Dictionary<long, (long Same, long Reached)> _positions = [];

    /// <summary>A condition for the rows of a topic's actors, with its name and its history.
    /// </summary>
    public static string AreIn(string name, string history) =>
        $"starts_with(actor, {name} || '/') AND right(actor, 17) = '/' || {history}";

    public void Copy()
    {
        var (name, condition) = (old.Ref.Name.Value, AreIn("?1", "?2"));
        foreach (var table in SqlActorRows.Tables)
        {
            session.Run(
                $"DELETE FROM {table} WHERE seat = {old.Seat.Id} AND {condition}",
                name, order.History.Id);
        }

        var actors = session
            .Rows(
                $"SELECT actor FROM {old.Prefix}actor_snapshots WHERE {condition} "
                + $"UNION SELECT actor FROM {old.Prefix}actor_events WHERE {condition}",
                name, order.OldHistory.Id)
            .Select(row => row.GetText(0)).ToList();
        actors.ForEach(Copy);
    }

    private static IEnumerable<ulong> PositionsIn(ActorSnapshot? snapshot) =>
        snapshot is null ? [] :
    [
        .. snapshot.Skipped,
        .. snapshot.SkippedMessages.Select(message => message.Position),
        .. snapshot.Copies.Select(copy => copy.Position),
        snapshot.Unknown?.LateUntil ?? 0,
        .. snapshot.Unknown?.Points.SelectMany(point => PositionsIn(point.Before)) ?? [],
    ];

    /// <summary>Returns null for damaged bytes. They are kept, and the actor reports them.
    /// </summary>
    private static T? TryParse<T>(MessageParser<T> parser, ActorRow row)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(row.Bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private void Copy(string actor)
    {
        var events = Read("actor_events", "").ConvertAll(
            row => (Row: row, Value: TryParse(ActorEvent.Parser, row)));
        var snapshots = Read("actor_snapshots", "DESC LIMIT 1").ConvertAll(
            row => (Row: row, Value: TryParse(ActorSnapshot.Parser, row)));
        _positions = order.Map(events.Select(stored => stored.Value?.Position ?? 0)
            .Concat(snapshots.SelectMany(stored => PositionsIn(stored.Value)))
            .Select(position => (long)position));
        events.ForEach(stored => Convert(stored.Value));
        snapshots.ForEach(stored => Convert(stored.Value));
        Write("actor_events", events.Select(stored => (stored.Row, (IMessage?)stored.Value)));
        Write("actor_snapshots", snapshots.Select(stored => (stored.Row, (IMessage?)stored.Value)));

        List<ActorRow> Read(string table, string end) =>
        [
            .. session
                .Rows(
                    $"SELECT seq, bytes, created FROM {old.Prefix}{table} WHERE actor = ?1 "
                    + $"ORDER BY seq {end}",
                    actor)
                .Select(row =>
                    new ActorRow(row.GetInt64(0), SqlRowMapper.Bytes(row, 1), row.GetInt64(2))),
        ];

        void Write(string table, IEnumerable<(ActorRow Row, IMessage? Value)> rows)
        {
            foreach (var some in rows.Chunk(1024))
            {
                session.Change(
                    $"INSERT INTO {table}(seat, actor, seq, bytes, created) "
                    + $"SELECT {old.Seat.Id}, ?1, * FROM unnest(?2, ?3, ?4)",
                    actor[..^order.OldHistory.Id.Length] + order.History.Id,
                    Array.ConvertAll(some, stored => stored.Row.Seq),
                    Array.ConvertAll(some, each => each.Value?.ToByteArray() ?? each.Row.Bytes),
                    Array.ConvertAll(some, stored => stored.Row.Created));
            }
        }
    }

    /// <summary>
    /// An actor's own event follows all entries that it followed before. One without a type
    /// concerns a single entry, and position 0 makes it void if that is gone.
    /// </summary>
    private void Convert(ActorEvent? stored)
    {
        if (stored is null)
        {
            return;
        }

        var (same, reached) = _positions[(long)stored.Position];
        stored.Position = (ulong)(stored.Type.Length == 0 ? same : reached);
        if (stored.HasCopyIn)
        {
            stored.TakenBack = (long)stored.TakenBack == order.OldHistory.TakenBack
                ? (ulong)order.History.TakenBack
                : Outdated;
        }
    }

    private void Convert(ActorSnapshot? snapshot)
    {
        if (snapshot is null)
        {
            return;
        }

        var place = order.Convert((long)snapshot.Position);
        var isValid = IsValid(snapshot) && !place.HasWithdrawn;
        snapshot.TakenBack = isValid ? (ulong)order.History.TakenBack : Outdated;

        // The lower count never lets a replay replace a state that includes deleted entries.
        snapshot.Forgotten = Math.Min(snapshot.Forgotten, (ulong)order.History.Forgotten);

        // A position without an entry is accepted only after a deletion.
        var hasDeleted = order.History.Forgotten > (long)snapshot.Forgotten;
        snapshot.Position = (ulong)(hasDeleted ? place.Position : place.AtEntry);
        snapshot.Entry = ByteString.CopyFrom(place.Entry.Hash.ToArray());
        snapshot.Handled = HandledSlots.Describe(place.Ahead, place.Until, place.DeletedTo);

        ulong[] skipped = [.. snapshot.Skipped.Select(Same).Where(position => position > 0)];
        snapshot.Skipped.Clear();
        snapshot.Skipped.Add(skipped);
        snapshot.SkippedMessages.ToList()
            .ForEach(message => message.Position = Same(message.Position));
        snapshot.Copies.ToList().ForEach(Convert);
        if (snapshot.Unknown is { } unknown)
        {
            unknown.LateUntil = (ulong)_positions[(long)unknown.LateUntil].Reached;
            unknown.Points.ToList().ForEach(point => Convert(point.Before));
        }

        ulong Same(ulong position) => (ulong)_positions[(long)position].Same;
    }

    /// <summary>Whether the old seat would have accepted it; see <see cref="SnapshotCheck"/>.
    /// </summary>
    private bool IsValid(ActorSnapshot snapshot)
    {
        var (position, history) = ((long)snapshot.Position, order.OldHistory);
        var hasDeleted = history.Forgotten > (long)snapshot.Forgotten;
        var isThere = order.FindOld(position) is var (_, id)
            ? snapshot.Entry.Span.SequenceEqual(id.Hash.ToArray())
            : position == 0 || hasDeleted;
        return isThere && (long)snapshot.TakenBack == history.TakenBack
            && !(hasDeleted && history.ForgottenTo > position);
    }
}
