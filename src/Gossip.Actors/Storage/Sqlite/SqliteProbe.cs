using System.Collections.Immutable;
using Microsoft.Data.Sqlite;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>
/// Reads a few facts from the store in a directory without changing it, also while its node runs.
/// A store that cannot be read tells nothing, because opening it reports the reason.
/// </summary>
internal static class SqliteProbe
{
    /// <summary>Returns the network of the newest entry; null if it is not known.</summary>
    public static string? NetworkIn(string? directory) => Read(
        directory,
        session => session.Scalar("SELECT header FROM entries ORDER BY number DESC LIMIT 1")
            is byte[] header ? HeaderDecoder.Read(header).Network : null,
        unknown: null);

    public static ImmutableArray<TopicRef> TopicsIn(string? directory) =>
        Read(directory, SqlLeftTopics.Joined, unknown: []);

    private static T Read<T>(string? directory, Func<SqlSession, T> read, T unknown)
    {
        var file = Path.Combine(directory ?? "", SqliteStore.FileName);
        if (directory is null || !File.Exists(file))
        {
            return unknown;
        }

        try
        {
            using var session = SqliteSession.OpenReadOnly(Path.GetFullPath(file));
            return read(session);
        }
        catch (Exception e) when (e is SqliteException or FormatException or StoreException)
        {
            return unknown;
        }
    }
}
