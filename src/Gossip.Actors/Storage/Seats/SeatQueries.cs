using System.Collections.Immutable;
using System.Globalization;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>The queries with which a node catches up from the tables of another seat.</summary>
internal static class SeatQueries
{
    private const string RegionKey = "region";

    private const string Logs =
        $"SELECT {SqlRowMapper.RecordColumns} FROM logs WHERE topic = {SqlQueries.TopicNumber}";

    /// <summary>Reads the closures that are wanted, and as many entries as fit into a page.
    /// </summary>
    /// <returns>The page, and the wanted entries that are left for the next one.</returns>
    /// <exception cref="StoreException">An entry is damaged.</exception>
    public static (SeatPage Page, SeatRequest? Next) ReadPage(
        SqlSession session, SeatRequest request, GossipLimitOptions sizes)
    {
        var entries = new List<Entry>();
        var rest = new Queue<(LogId Log, SeqRange Slots)>(request.Entries);
        (LogId Log, SeqRange Slots)? unfinished = null;
        var bytes = 0;
        while (unfinished is null && bytes < sizes.PageBytesMax
            && entries.Count < sizes.PageEntriesMax && rest.TryDequeue(out var wanted))
        {
            var found = ReadEntries(
                session, request.Topic, wanted, sizes.PageEntriesMax - entries.Count,
                sizes.PageBytesMax - bytes);
            entries.AddRange(found);
            bytes += found.Sum(entry => entry.Size);
            if (found is [.., { Dot.Seq: var last }] && last < wanted.Slots.Last)
            {
                unfinished = (wanted.Log, new(last + 1, wanted.Slots.Last));
            }
        }

        var page = new SeatPage([.. entries], ReadProofs(session, request))
        {
            Ages = request.WantsAges ? ReadAges(session, request.Topic, entries) : null,
        };
        ImmutableArray<(LogId, SeqRange)> left =
            unfinished is { } part ? [part, .. rest] : [.. rest];
        return (page, left.IsEmpty ? null : request with { Entries = left, Closures = [] });
    }

    /// <summary>Reads which slots after a clock the seat has deleted or given up.</summary>
    public static ImmutableArray<SeatGap> ReadGaps(
        SqlSession session, TopicId topic, VectorClock delivered) =>
    [
        .. from log in ReadLogs(session, topic)
           let slots = IntervalSet.UpTo(log.Floor - 1).Union(log.Lost)
           where slots.Last > delivered.Get(log.Log)
           let head = slots.Contains(log.Head)
               ? SqlDeletedHeads.Find(session, topic, new(log.Log, log.Head))
               : null
           select new SeatGap(log.Log, slots, head),
    ];

    /// <summary>
    /// Returns what dates the seat's entries as of its last look at its own clock; null if it has
    /// had none. The reader's clock may differ, and must not make entries expire early.
    /// </summary>
    public static Func<DatedEntry, EntryAge>? ReadAgeRule(SqlSession session)
    {
        if (session.GetMeta(SqlSegments.ClockKey) is not { } clock)
        {
            return null;
        }

        var now = long.Parse(clock, CultureInfo.InvariantCulture);
        var outages = Outages.Parse(session.GetMeta(SqlEntryAges.OutagesKey));
        return entry => outages.AgeOf(entry, now);
    }

    /// <summary>Returns null for a seat whose instances have never recorded one.</summary>
    public static string? ReadRegion(SqlSession session) => session.GetMeta(RegionKey);

    public static void WriteRegion(SqlSession session, string region) =>
        session.SetMeta(RegionKey, region);

    public static List<LogRecord> ReadLogs(SqlSession session, TopicId topic) =>
        [.. session.Rows(Logs, topic.Hash.ToArray()).Select(row => SqlRowMapper.Record(row, 0))];

    private static ImmutableArray<Entry> ReadEntries(
        SqlSession session, TopicId topic, (LogId Log, SeqRange Slots) wanted, int entriesMax,
        int bytesMax)
    {
        try
        {
            return SqlQueries.Read(session, topic, wanted.Log, wanted.Slots, entriesMax, bytesMax);
        }
        catch (DamagedRowException e)
        {
            throw new StoreException(StoreFault.Corrupt, $"An entry is damaged: {e.Message}.");
        }
    }

    private static ImmutableArray<ClosureProof> ReadProofs(
        SqlSession session, SeatRequest request) => request.Closures.IsEmpty
        ? []
        :
        [
            .. from log in ReadLogs(session, request.Topic)
               where log.Closure is not null && request.Closures.Contains(log.Log)
               select log.Closure!.Proof,
        ];

    private static Dictionary<Dot, EntryAge>? ReadAges(
        SqlSession session, TopicId topic, List<Entry> entries)
    {
        if (ReadAgeRule(session) is not { } ageOf)
        {
            return null;
        }

        var queries = PageAges.ListQueries(entries);
        var dates = SqlEntryAges.Read(session, topic, queries);
        return PageAges.Convert(queries, dates, ageOf);
    }
}

/// <summary>What a node wants from one seat in one topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Entries">The slots of the entries.</param>
/// <param name="Closures">The logs whose closures it wants.</param>
/// <param name="WantsAges">Whether it is making its first copy of the topic.</param>
internal sealed record SeatRequest(
    TopicId Topic, ImmutableArray<(LogId Log, SeqRange Slots)> Entries,
    ImmutableHashSet<LogId> Closures, bool WantsAges);
