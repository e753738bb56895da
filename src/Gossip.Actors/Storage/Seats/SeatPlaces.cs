namespace Gossip.Actors.Storage;

/// <summary>
/// Remembers where the seats of a network were used, to notice a copy of the database. A dump gets
/// other object ids. A physical copy keeps them, and differs only in its address.
/// </summary>
internal static class SeatPlaces
{
    private const string Networks = $"{SeatSchema.Name}.networks";

    /// <summary>Enough for the applications of a network, with a few addresses each.</summary>
    private const int PlacesMax = 256;

    private const string HasColumn = "EXISTS (SELECT FROM pg_attribute "
        + $"WHERE attrelid = '{Networks}'::regclass AND attname = 'places')";

    private const string Identify = "SELECT oid || ' ' || "
        + $"'{Networks}'::regclass::oid FROM pg_database WHERE datname = current_database()";

    /// <summary>Whether the list is the one that an instance has opened before.</summary>
    public static bool IsKnown(SqlSession session, string network) =>
        Read(session, network)?.Contains((string)session.Scalar(Identify)!) == true;

    /// <summary>Records this place, and returns whether the seats were last used in another one.
    /// </summary>
    public static bool Record(SqlSession session, SeatUser user, string address)
    {
        session.Execute(
            PostgresTables.TryAlter(Networks, "ADD COLUMN places text[]", $"NOT {HasColumn}"));
        if (Read(session, user.Network) is not { } known)
        {
            return false;
        }

        // Each application has its own addresses, because one may connect through a pooler.
        var application = $"{Uri.EscapeDataString(user.Application)}@";
        var identity = (string)session.Scalar(Identify)!;
        var place = application + address;
        var isSame = known.Contains(identity);
        if (isSame && known.Contains(place))
        {
            return false;
        }

        var kept = isSame ? known.Except([identity]).TakeLast(PlacesMax) : [];
        string[] places = [identity, .. kept, place];
        session.Run($"UPDATE {Networks} SET places = ?2 WHERE name = ?1", user.Network, places);
        return isSame
            ? known.Any(other => other.StartsWith(application, StringComparison.Ordinal))
            : known.Length > 0;
    }

    /// <summary>Returns null while the column is missing.</summary>
    private static string[]? Read(SqlSession session, string network) =>
        session.Scalar($"SELECT {HasColumn}") is true
            ? session.Scalar($"SELECT places FROM {Networks} WHERE name = ?1", network) as string[]
                ?? []
            : null;
}
