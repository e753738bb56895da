namespace Gossip.Actors.Storage.Sql;

/// <summary>Keeps the last header of a log whose entries are all deleted.</summary>
internal static class SqlDeletedHeads
{
    private const string Insert = "INSERT INTO deleted_heads(log, seq, id, header, signature) ";

    private const string Replace = " ON CONFLICT(log) DO UPDATE SET seq = excluded.seq, "
        + "id = excluded.id, header = excluded.header, signature = excluded.signature";

    /// <summary>Copies the header of an entry that is about to be deleted.</summary>
    public static void Keep(SqlSession session, SqlLog log, long seq) => session.Run(
        Insert + "SELECT log, seq, id, header, signature FROM entries WHERE log = ?1 AND seq = ?2"
        + Replace,
        log.Number, seq);

    public static void Write(SqlSession session, SqlLog log, SignedHeader head) => session.Run(
        Insert + "VALUES(?1, ?2, ?3, ?4, ?5)" + Replace,
        log.Number, head.Header.Seq, head.Id.Hash.ToArray(), head.HeaderBytes, head.Signature);

    public static SignedHeader? Find(SqlSession session, TopicId topic, Dot dot) => session
        .Rows(
            $"SELECT id, header, signature FROM deleted_heads WHERE {SqlQueries.InSlots}",
            SqlQueries.Key(topic, dot.Log, new(dot.Seq, dot.Seq)))
        .Select(SqlRowMapper.IntactHeader)
        .FirstOrDefault();
}
