namespace Gossip.Actors.Storage.Shared;

/// <summary>Reads what the seats of a shared store keep of its topics, and writes the own part.
/// </summary>
internal static class SqlSeatTerms
{
    /// <summary>Lists the seats that have a topic, or any topic of this seat.</summary>
    public static ILookup<TopicId, SeatTermsRow> Read(
        SqlSession session, TopicId? topic) => (topic is { } one
            ? session.Rows(Query("id = ?1"), one.Hash.ToArray())
            : session.Rows(Query("true")))
        .ToLookup(
            row => new TopicId(SqlRowMapper.Id(row, 0).Hash),
            row => new SeatTermsRow(
                row.GetInt64(1), row.GetText(3),
                row.IsDBNull(2) ? null : SeatTermsFormat.Decode(SqlRowMapper.Bytes(row, 2))));

    /// <summary>Passes over a topic that the seat has left meanwhile.</summary>
    public static void Write(SqlSession session, IEnumerable<(TopicId Topic, byte[] Terms)> rows)
    {
        foreach (var (topic, terms) in rows)
        {
            session.Run(
                "INSERT INTO retention_terms(topic, seat, terms) SELECT number, seat, ?2 "
                + $"FROM seat_topics WHERE {SeatRows.And}id = ?1 "
                + "ON CONFLICT(topic, seat) DO UPDATE SET terms = excluded.terms",
                topic.Hash.ToArray(), terms);
        }
    }

    /// <summary>Reads the subscriptions that all seats have in a topic.</summary>
    public static List<(long Seat, ConsumerOffset Reader)> ReadSubscriptions(
        SqlSession session, TopicId topic) =>
    [
        .. session
            .Rows(
                "SELECT seat, name, position FROM subscriptions "
                + $"WHERE topic = {SqlQueries.TopicNumber}",
                topic.Hash.ToArray())
            .Select(row => (row.GetInt64(0), new ConsumerOffset(row.GetText(1), row.GetInt64(2)))),
    ];

    private static string Query(string condition) => $"""
        SELECT t.id, o.seat, r.terms, o.application
        FROM (SELECT id, number FROM seat_topics WHERE {SeatRows.And}{condition}) t
        JOIN seat_topics o ON o.number = t.number
        LEFT JOIN retention_terms r ON r.topic = o.number AND r.seat = o.seat
        """;
}
