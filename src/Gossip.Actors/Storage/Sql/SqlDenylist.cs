using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Sql;

/// <summary>Reads and writes bans and blocks in their table.</summary>
internal static class SqlDenylist
{
    public static ImmutableArray<DenylistEntry> Read(SqlSession session) =>
    [
        .. session
            .Rows(
                $"SELECT did, kind, reason, since, until FROM exclusions WHERE {SeatRows.And}true "
                + "ORDER BY did, kind")
            .Select(row => new DenylistEntry(
                Did.FromKey(row.GetFieldValue<byte[]>(0)),
                (DenylistKind)row.GetInt32(1),
                row.GetText(2), row.GetInt64(3), row.IsDBNull(4) ? null : row.GetInt64(4))),
    ];

    public static void Write(SqlSession session, DenylistEntry entry) => session.Run(
        $"INSERT INTO exclusions({SeatRows.Column}did, kind, reason, since, until) "
        + $"VALUES({SeatRows.Value}?1, ?2, ?3, ?4, ?5) "
        + $"ON CONFLICT({SeatRows.Column}did, kind) DO UPDATE SET reason = excluded.reason, "
        + "since = excluded.since, until = excluded.until",
        entry.Did.Key.ToArray(),
        (long)entry.Kind,
        entry.Reason,
        entry.Since,
        entry.Until);

    public static void Remove(SqlSession session, Did did, DenylistKind kind) => session.Run(
        $"DELETE FROM exclusions WHERE {SeatRows.And}did = ?1 AND kind = ?2",
        did.Key.ToArray(), (long)kind);
}
