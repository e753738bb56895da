namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>
/// Remembers where the seats of a network were used, to notice a copy of the database. A dump gets
/// other object ids. A physical copy keeps them, and differs only in its address.
/// </summary>
/// <remarks>
/// The places are rows of <c>left_topics</c> without an application, which no instance reads as
/// topics. A new table or column would stop a subscriber of logical replication that lacks it.
/// </remarks>
internal static class SeatPlaces
{
    private const string Table = $"{SeatSchema.Name}.left_topics";
    private const string OfNetwork = "network = ?1 AND application = ''";

    /// <summary>Whether the list is the one that an instance has opened before.</summary>
    public static bool IsKnown(SqlSession session, string network) =>
        Read(session, network).Contains(Identify(session));

    /// <summary>Records this place, and returns whether the seats were last used in another one.
    /// </summary>
    public static bool Record(SqlSession session, SeatUser user, string address)
    {
        var known = Read(session, user.Network);
        var identity = Identify(session);
        var isSame = known.Contains(identity);
        if (!isSame)
        {
            session.Run($"DELETE FROM {Table} WHERE {OfNetwork}", user.Network);
        }

        // Each application has its own addresses, because one may connect through a pooler.
        var application = $"{Uri.EscapeDataString(user.Application)}@";
        var place = application + address;
        session.InsertNew(
            $"{Table} VALUES(?1, '', ?2), (?1, '', ?3)", [user.Network, identity, place]);
        return isSame
            ? !known.Contains(place)
                && known.Exists(other => other.StartsWith(application, StringComparison.Ordinal))
            : known.Count > 0;
    }

    private static string Identify(SqlSession session) => (string)session.Scalar(
        $"SELECT oid || ' ' || '{Table}'::regclass::oid FROM pg_database "
        + "WHERE datname = current_database()")!;

    private static List<string> Read(SqlSession session, string network) =>
    [
        .. session.Rows($"SELECT name FROM {Table} WHERE {OfNetwork}", network)
            .Select(row => row.GetText(0)),
    ];
}
