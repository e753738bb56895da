using System.Data.Common;
using Npgsql;

namespace Gossip.Actors.Storage.Postgres;

/// <summary>PostgreSQL's text has no U+0000. It is escaped, so that names stay distinct.</summary>
internal static class PostgresText
{
    public static string Escape(string text) => text
        .Replace("\uffff", "\uffff1", StringComparison.Ordinal)
        .Replace("\0", "\uffff0", StringComparison.Ordinal);

    public static string Unescape(string stored) => stored
        .Replace("\uffff0", "\0", StringComparison.Ordinal)
        .Replace("\uffff1", "\uffff", StringComparison.Ordinal);

    /// <summary>Reads a text as it was given to a statement, from any kind of database.</summary>
    public static string GetText(this DbDataReader row, int column) =>
        row is NpgsqlDataReader ? Unescape(row.GetString(column)) : row.GetString(column);
}
