using System.Data.Common;
using Google.Protobuf;
using ActorEvent = Gossip.Actors.Protocol.Wire.Proto.ActorEvent;
using ActorSnapshot = Gossip.Actors.Protocol.Wire.Proto.ActorSnapshot;

namespace Gossip.Actors.Storage.Shared;

/// <summary>How far one version of a topic actor has handled everything and stored its output.
/// </summary>
/// <param name="Actor">The persistence id.</param>
/// <param name="Version">Identifies the types.</param>
/// <param name="Types">The types that it could read, one in each line; empty for all.</param>
/// <param name="Position">The last such position.</param>
internal sealed record ActorProgress(string Actor, long Version, string Types, long Position)
{
    /// <summary>
    /// The version of the row that belongs to a seat's state. Up to its position, each message
    /// has succeeded, or is among the skips of that state.
    /// </summary>
    public const long OfState = -1;
}

/// <summary>
/// Copies the state of each topic actor from the seat of the application that is furthest in it,
/// and the highest progress of each of its versions.
/// </summary>
internal static class SeatActors
{
    public const string Definition = """
        CREATE TABLE actor_progress(
            seat integer NOT NULL, actor text NOT NULL, version bigint NOT NULL,
            types text NOT NULL, position bigint NOT NULL, PRIMARY KEY(seat, actor, version));
        """;

    private const string SelectProgress =
        "SELECT actor, version, types, position, seat FROM actor_progress";

    private const string OfActor = "seat = ?1 AND actor = ?2";

    /// <summary>Enough for the first three fields of a snapshot, and the tag of the next.</summary>
    private const int HeadBytes = 64;

    private static readonly HotRow Progress =
        HotRow.Upsert("actor_progress", ["actor", "version"], "types", "position");

    public static List<ActorProgress> ReadProgress(SqlSession session, string actor) =>
    [
        .. session.Rows($"{SelectProgress} WHERE {SeatRows.And}actor = ?1", actor)
            .Select(ProgressOf),
    ];

    public static void WriteProgress(SqlSession session, ActorProgress progress) => Progress.Write(
        session, progress.Actor, progress.Version, progress.Types, progress.Position);

    /// <summary>Returns the writes for the actors of the topics with these histories.</summary>
    public static List<Action> Plan(SqlSession session, long own, HashSet<string> histories)
    {
        const string Seats = SeatConsumers.Siblings;
        var sources = FindSources(session, own, Seats, [])
            .Where(source => IsWanted(source.From.Actor));
        var progress = FindHigherProgress(session, own, Seats, [])
            .Where(higher => IsWanted(higher.Actor));
        return
        [
            .. sources.Select(source => PlanCopy(session, own, source.From, source.FirstEvent)),
            .. progress.Select(higher => (Action)(() => WriteProgress(session, higher))),
            .. PlanNames(session, own),
        ];

        bool IsWanted(string actor) => histories.Contains(actor[(actor.LastIndexOf('/') + 1)..]);
    }

    /// <summary>Whether the own seat would copy something from another seat.</summary>
    public static bool IsFurther(SqlSession session, long seat, long own) =>
        FindHigherProgress(session, own, "?1, ?2", [seat, own]).Count > 0
        || FindSources(session, own, "?1, ?2", [seat, own]).Count > 0;

    private static List<ActorProgress> FindHigherProgress(
        SqlSession session, long own, string seats, object?[] values) =>
    [
        .. from row in session.Rows($"{SelectProgress} WHERE seat IN ({seats})", values)
               .Select(row => (Progress: ProgressOf(row), IsOwn: row.GetInt64(4) == own))
           where row.Progress.Version != ActorProgress.OfState
           group row by (row.Progress.Actor, row.Progress.Version) into rows
           let highest = rows.MaxBy(row => (row.Progress.Position, row.IsOwn))
           where !highest.IsOwn
           select highest.Progress,
    ];

    private static List<(Stand From, long FirstEvent)> FindSources(
        SqlSession session, long own, string seats, object?[] values)
    {
        List<(Stand, long)> sources = [];
        foreach (var stands in ReadStands(session, seats, values).GroupBy(stand => stand.Actor))
        {
            var mine = stands.FirstOrDefault(stand => stand.Seat == own) ?? new(own, stands.Key);
            var further = stands.Where(stand => stand.Rank.CompareTo(mine.Rank) > 0)
                .GroupBy(stand => stand.Rank).OrderByDescending(equal => equal.Key)
                .SelectMany(equal => equal.Count() == 1
                    ? equal
                    : equal.OrderByDescending(s => CountHandledAhead(session, s)).AsEnumerable());
            foreach (var other in further)
            {
                // The others are skips and hidden copies, which only the replaced state has used.
                var differing = ReadDifferingEvents(session, mine, other.Seat);
                if (differing.TrueForAll(one => one.Event.Type.Length == 0))
                {
                    var first = differing.Count > 0 ? differing[0].Seq : mine.LastEvent + 1;
                    sources.Add((other, first));
                    break;
                }
            }
        }

        return sources;
    }

    /// <summary>
    /// Imported states can wait before the same entry, although one has handled more after it.
    /// </summary>
    private static long CountHandledAhead(SqlSession session, Stand stand)
    {
        var bytes = session.Scalar(
            $"SELECT bytes FROM actor_snapshots WHERE {OfActor} ORDER BY seq DESC LIMIT 1",
            stand.Seat, stand.Actor);
        try
        {
            return ActorSnapshot.Parser.ParseFrom(bytes as byte[] ?? []).Handled?.Ranges
                .Sum(range => (long)(range.Last - range.First + 1)) ?? 0;
        }
        catch (InvalidProtocolBufferException)
        {
            return -1;
        }
    }

    private static List<(long Seq, ActorEvent Event)> ReadDifferingEvents(
        SqlSession session, Stand own, long other) => own.LastEvent == 0 ? [] :
    [
        .. session
            .Rows(
                $"SELECT seq, bytes FROM actor_events e WHERE {OfActor} AND NOT EXISTS(SELECT 1 "
                + "FROM actor_events o WHERE o.seat = ?3 AND o.actor = ?2 AND o.seq = e.seq "
                + "AND o.bytes = e.bytes) ORDER BY seq",
                own.Seat, own.Actor, other)
            .Select(row => (
                row.GetInt64(0), ActorEvent.Parser.ParseFrom(SqlRowMapper.Bytes(row, 1)))),
    ];

    /// <summary>The snapshot is read first, because it must not be newer than the events.</summary>
    private static Action PlanCopy(SqlSession session, long own, Stand from, long firstEvent)
    {
        var actor = from.Actor;
        var snapshot = Read("actor_snapshots", "ORDER BY seq DESC LIMIT 1", firstSeq: 0);
        var events = Read("actor_events", "ORDER BY seq", firstEvent);
        return () =>
        {
            WriteProgress(session, new(actor, ActorProgress.OfState, "", from.Succeeded));
            session.Run($"DELETE FROM actor_snapshots WHERE {OfActor}", own, actor);
            session.Run(
                $"DELETE FROM actor_events WHERE {OfActor} AND seq >= ?3", own, actor, firstEvent);
            events.ForEach(row => SqlActorRows.AddEvent(session, actor, row));
            snapshot.ForEach(row => SqlActorRows.WriteSnapshot(session, actor, row));
        };

        List<ActorRow> Read(string table, string order, long firstSeq) =>
        [
            .. session
                .Rows(
                    $"SELECT seq, bytes, created FROM {table} WHERE {OfActor} AND seq >= ?3 "
                    + order,
                    from.Seat, actor, firstSeq)
                .Select(row => new ActorRow(
                    row.GetInt64(0), SqlRowMapper.Bytes(row, 1), row.GetInt64(2))),
        ];
    }

    /// <summary>A dash records that an actor was removed, which takes precedence.</summary>
    private static List<Action> PlanNames(SqlSession session, long own) =>
    [
        .. from row in session
               .Rows(
                   $"SELECT key, value, seat FROM meta WHERE seat IN ({SeatConsumers.Siblings}) "
                   + $"AND key LIKE 'actor:%'")
               .Select(row => (Key: row.GetText(0), Traits: row.GetText(1), Seat: row.GetInt64(2)))
           group row by row.Key into rows
           let best = rows.MaxBy(row => (row.Seat == own, row.Traits == "-", row.Seat))
           where best.Seat != own
           select (Action)(() => session.SetMeta(best.Key, best.Traits)),
    ];

    private static List<Stand> ReadStands(SqlSession session, string seats, object?[] values)
    {
        Dictionary<(long, string), Stand> stands = [];
        foreach (var row in session.Rows(
            $"SELECT seat, actor, substr(bytes, 1, {HeadBytes}) FROM actor_snapshots "
            + $"WHERE seat IN ({seats}) ORDER BY seq",
            values))
        {
            var key = (Seat: row.GetInt64(0), Actor: row.GetText(1));
            stands[key] = ReadHead(new(key.Seat, key.Actor), SqlRowMapper.Bytes(row, 2));
        }

        // This is the row of the state. It must not be newer than the skips among the events.
        foreach (var row in session.Rows(
            $"SELECT seat, actor, position FROM actor_progress WHERE seat IN ({seats}) "
            + "AND version = -1",
            values))
        {
            var key = (Seat: row.GetInt64(0), Actor: row.GetText(1));
            var known = stands.GetValueOrDefault(key, new(key.Seat, key.Actor));
            stands[key] = known with { Succeeded = row.GetInt64(2) };
        }

        foreach (var row in session.Rows(
            $"SELECT seat, actor, max(seq) FROM actor_events WHERE seat IN ({seats}) "
            + "GROUP BY seat, actor",
            values))
        {
            var key = (Seat: row.GetInt64(0), Actor: row.GetText(1));
            var known = stands.GetValueOrDefault(key, new(key.Seat, key.Actor));
            stands[key] = known with { LastEvent = row.GetInt64(2) };
        }

        return [.. stands.Values];
    }

    /// <summary>A state can have megabytes, so only the fields before it are fetched.</summary>
    private static Stand ReadHead(Stand stand, byte[] head)
    {
        using var input = new CodedInputStream(head);
        try
        {
            for (var read = stand with { Position = 0 }; ;)
            {
                switch (WireFormat.GetTagFieldNumber(input.ReadTag()))
                {
                    case ActorSnapshot.PositionFieldNumber:
                        read = read with { Position = input.ReadInt64() };
                        break;
                    case ActorSnapshot.EntryFieldNumber:
                        input.SkipLastField();
                        break;
                    case ActorSnapshot.TakenBackFieldNumber:
                        return read with { TakenBack = input.ReadInt64() };
                    default:
                        return read;
                }
            }
        }
        catch (InvalidProtocolBufferException)
        {
            // It counts as missing. If it is the own one, its actor reports it.
            return stand;
        }
    }

    private static ActorProgress ProgressOf(DbDataReader row) =>
        new(row.GetText(0), row.GetInt64(1), row.GetText(2), row.GetInt64(3));

    /// <summary>How far the stored state of an actor is in one seat.</summary>
    private sealed record Stand(long Seat, string Actor)
    {
        /// <summary>A snapshot from before a withdrawal is useless, however far it is.</summary>
        public long TakenBack { get; init; }

        /// <summary>The position of the snapshot; -1 without one.</summary>
        public long Position { get; init; } = -1;

        public long LastEvent { get; init; }

        /// <summary>The position in the row <see cref="ActorProgress.OfState"/>.</summary>
        public long Succeeded { get; init; }

        public (long, long, long, long) Rank => (TakenBack, Position, LastEvent, Succeeded);
    }
}
