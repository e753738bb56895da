using Gossip.Actors.Features.SharedDatabase.Postgres;

namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>Applies the <see cref="CopyGuard"/> to the seats of a network.</summary>
/// <remarks>
/// The records are rows of <c>left_topics</c>, as those of <see cref="SeatPlaces"/> are. They have
/// a mark before their application, so that release 0.6.0 neither reads nor deletes them.
/// </remarks>
internal static class SeatEnvironments
{
    private const string Seats = $"{SeatSchema.Name}.seats";
    private const string Table = $"{SeatSchema.Name}.left_topics";
    private const string Mark = "*environment ";

    /// <summary>Call it in a transaction, with the lock of the schema.</summary>
    /// <exception cref="GossipException">store-copied.</exception>
    public static CopyChoice Record(SqlSession session, SeatUser user, string address)
    {
        if (user.Copies is not { } guard)
        {
            return CopyChoice.None;
        }

        var all = session.Rows(
                $"SELECT application, name FROM {Table} WHERE network = ?1 "
                + "AND starts_with(application, ?2)",
                user.Network, Mark)
            .Select(row => (Of: row.GetText(0)[Mark.Length..], Parts: row.GetText(1).Split(' ', 2)))
            .ToList();
        var running = session.Rows(
                $"SELECT application FROM {Seats} WHERE network = ?1 "
                + $"AND holder IN (SELECT key FROM ({PostgresSessions.Locks}) AS locks)",
                user.Network)
            .Select(row => row.GetText(0)).ToHashSet();

        // A new application would also read the seats of the others.
        var rows = all.FindAll(row => row.Of == user.Application) is [_, ..] own ? own : all;
        var (name, signs, choice) = guard.Judge(
            address, (string)session.Scalar(CopyGuard.IdentifyInPostgres("?1"), Table)!,
            rows.ConvertAll(row => (row.Parts[1], row.Parts[0])),
            rows.Exists(row => running.Contains(row.Of)));
        if (choice == CopyChoice.Clear)
        {
            Clear(session, user, address, running);
        }

        session.Run(
            $"DELETE FROM {Table} WHERE network = ?1 AND application = ?2 "
            + "AND (substr(name, strpos(name, ' ') + 1) = ?3 OR ?4 = 1)",
            user.Network, Mark + user.Application, name, choice == CopyChoice.Keep ? 1L : 0L);
        session.Run(
            $"INSERT INTO {Table} VALUES(?1, ?2, ?3)",
            user.Network, Mark + user.Application, $"{signs} {name}");
        return choice;
    }

    /// <summary>The schema stays, because the role may not be allowed to create it again.</summary>
    private static void Clear(
        SqlSession session, SeatUser user, string address, HashSet<string> running)
    {
        if (running.Count > 0)
        {
            throw CopyGuard.Refuse(
                $"The database '{address}' is in use by {string.Join(" and ", running)}. Nothing "
                + "was deleted. If it is a copy, stop those instances, and start this one again.");
        }

        var network = user.Network;
        SharedClearing.Clear(session, network);
        var ids = session.Rows($"DELETE FROM {Seats} WHERE network = ?1 RETURNING id", network)
            .Select(row => row.GetInt64(0)).ToList();

        // After a restore, autovacuum can have a table, and needs a second to yield it.
        ids.ForEach(id => SeatSchema.DropTables(session, SeatSchema.PrefixOf(id), wait: "25s"));
        session.Run($"DELETE FROM {SeatSchema.Name}.networks WHERE name = ?1", network);
        session.Run($"DELETE FROM {Table} WHERE network = ?1", network);
    }
}
