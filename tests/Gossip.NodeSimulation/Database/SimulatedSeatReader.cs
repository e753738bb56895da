using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation;

/// <summary>Reads the tables of other seats on the simulated server.</summary>
/// <param name="findSeats">Returns the server's seats.</param>
/// <param name="connect">Opens a connection to the tables of one of them.</param>
/// <param name="travel">Takes the time of one trip, and fails if the server is unreachable.</param>
internal sealed class SimulatedSeatReader(
    Func<IReadOnlyList<SimulatedSeat>> findSeats, Func<SimulatedSeat, SqlSession> connect,
    Func<Task> travel) : ISeatReader
{
    private readonly Dictionary<long, SqlSession> _sessions = [];
    private readonly SemaphoreSlim _turn = new(1);

    public Task<SeatComparison> CompareAsync(
        Seat own, IReadOnlyList<long> seats, IReadOnlyCollection<TopicId> topics,
        CancellationToken stop) => RunAsync(() => Compare(own, seats, topics), stop);

    public Task<T> ReadAsync<T>(long seat, Func<SqlSession, T> read, CancellationToken stop) =>
        RunAsync(() => Read(seat, read), stop);

    private static Dictionary<(TopicId Topic, LogId Log), LogRecord> ReadLogs(
        SqlSession session, IEnumerable<TopicId> topics) => topics
        .SelectMany(topic => SeatQueries.ReadLogs(session, topic), (topic, log) => (topic, log))
        .ToDictionary(found => (found.topic, found.log.Log), found => found.log);

    private static ImmutableDictionary<TopicId, long> ReadPositions(
        SqlSession session, IReadOnlyCollection<TopicId> topics) => session
        .Rows("SELECT id, position FROM topics")
        .Select(row => (Topic: new TopicId(SqlRowMapper.Id(row, 0).Hash), Last: row.GetInt64(1)))
        .Where(found => topics.Contains(found.Topic))
        .ToImmutableDictionary(found => found.Topic, found => found.Last);

    private static SeatLead? FindLead(long seat, TopicId topic, LogRecord theirs, LogRecord? own)
    {
        var closedAt = theirs.PolicyEnd == long.MaxValue ? theirs.Closure?.Slot : null;
        var ownEnd = Math.Min(own?.PolicyEnd ?? long.MaxValue, own?.Closure?.Slot ?? long.MaxValue);
        var firstWanted = new[] { theirs.Floor, own?.Floor, own?.Delivered + 1 }.Max();
        var slots = IntervalSet.UpTo(theirs.Delivered).Within(theirs.Floor, Dot.SeqMax);
        return theirs.Delivered >= firstWanted || closedAt < ownEnd
            ? new(seat, topic, theirs.Log, slots.Except(theirs.Lost), closedAt)
            : null;
    }

    private SeatComparison Compare(
        Seat own, IReadOnlyList<long> seats, IReadOnlyCollection<TopicId> topics)
    {
        var (positions, ownLogs) = Read(
            own.Id, session => (ReadPositions(session, topics), ReadLogs(session, topics)));
        var asked = topics.Where(positions.ContainsKey).ToList();
        var leads =
            from seat in seats
            from log in Read(seat, ReadJoinedLogs)
            select FindLead(seat, log.Key.Topic, log.Value, ownLogs.GetValueOrDefault(log.Key));
        var rows = findSeats().Select(seat => seat.Row);
        var list = new SeatList([.. rows], default, SimulatedSeat.Format);
        return new(
            [.. list.FindReadable(own).Select(seat => seat.Id)], [.. leads.OfType<SeatLead>()],
            positions);

        Dictionary<(TopicId Topic, LogId Log), LogRecord> ReadJoinedLogs(SqlSession tables) =>
            ReadLogs(tables, asked.Except(SqlLeftTopics.Ids(tables)));
    }

    private T Read<T>(long id, Func<SqlSession, T> read)
    {
        var seat = findSeats().FirstOrDefault(seat => seat.Row.Id == id && seat.Row.Format > 0)
            ?? throw new StoreException(StoreFault.Io, $"Seat {id} has no tables.");
        if (seat.Locks > 0)
        {
            throw new StoreException(StoreFault.Locked, $"The tables of seat {id} are locked.");
        }

        try
        {
            return read(_sessions.GetValueOrDefault(id) ?? (_sessions[id] = connect(seat)));
        }
        catch (ConnectionLostException e)
        {
            throw new StoreException(StoreFault.Io, e.Message);
        }
    }

    private async Task<T> RunAsync<T>(Func<T> work, CancellationToken stop)
    {
        await _turn.WaitAsync(stop);
        try
        {
            await travel();
            var result = work();
            await travel();
            return result;
        }
        finally
        {
            _turn.Release();
        }
    }
}
