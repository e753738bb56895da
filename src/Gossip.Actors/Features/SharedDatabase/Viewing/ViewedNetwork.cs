using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Viewing;

/// <summary>Checks that a viewer can show a database, and chooses the network.</summary>
internal static class ViewedNetwork
{
    /// <param name="session">A connection to the database.</param>
    /// <param name="database">Its name for people.</param>
    /// <param name="wanted">Null for the only network.</param>
    /// <exception cref="GossipException">options-invalid.</exception>
    /// <exception cref="StoreException">A newer release has written the database.</exception>
    public static string Choose(SqlSession session, string database, string? wanted)
    {
        var formats = ReadFormats(session, database);
        var names = string.Join(", ", formats.Keys.Select(name => $"'{name}'"));
        if (formats.Count == 0)
        {
            throw Refuse(
                "has no instances of Gossip. Specify the database that the service has as its "
                + "shared-database.");
        }

        var network = wanted ?? (formats.Count == 1
            ? formats.Keys.Single()
            : throw Refuse($"has the networks {names}. Choose one with --network."));
        return !formats.TryGetValue(network, out var format)
                ? throw Refuse($"has no network '{network}'. It has {names}.")
            : format > Seat.OneStoreFormat
                ? throw StoreException.Newer(database, format, Seat.OneStoreFormat)
            : format < Seat.OneStoreFormat
                ? throw Refuse(
                    "was written by release 0.6.0 or earlier, which keeps other tables. Upgrade "
                    + "the service, or use its HTTP API.")
            : network;

        GossipException Refuse(string reason) =>
            new(GossipErrorCodes.OptionsInvalid, $"The database '{database}' {reason}");
    }

    /// <summary>Returns the newest format among the seats of each network.</summary>
    private static SortedDictionary<string, int> ReadFormats(SqlSession session, string database)
    {
        SortedDictionary<string, int> formats = new(StringComparer.Ordinal);
        if (session.Scalar($"SELECT to_regclass('{SeatSchema.Name}.format')::text") is null)
        {
            return formats;
        }

        SeatSchema.ThrowIfNewer(SeatSchema.ReadVersion(session) ?? 0, database);
        foreach (var row in session.Rows("SELECT network, max(format) FROM seats GROUP BY network"))
        {
            formats[row.GetText(0)] = row.GetInt32(1);
        }

        return formats;
    }
}
