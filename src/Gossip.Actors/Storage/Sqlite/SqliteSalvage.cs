using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>
/// Copies every row that can still be read from a damaged file into a new one. SQLite's own
/// recovery extension is not in the library that comes with the driver.
/// </summary>
internal sealed class SqliteSalvage(
    SqliteSession from, SqliteSession to, IProgress<string>? progress, CancellationToken stop)
{
    /// <summary>Beyond the number of any row.</summary>
    private const long RowMax = 1L << 44;

    private const int RowsPerReport = 10_000;

    private long _rows;

    /// <summary>Tables of which rows may be missing.</summary>
    public SortedSet<string> Damaged { get; } = new(StringComparer.Ordinal);

    /// <summary>Copies all tables that the new file has; its schema is the old one's.</summary>
    public void Copy()
    {
        var tables = to.Rows("SELECT name, wr FROM pragma_table_list WHERE name NOT GLOB 'sqlite*'")
            .Select(row => (row.GetString(0), row.GetBoolean(1))).ToArray();
        foreach (var (table, isWithoutRowId) in tables)
        {
            if (!isWithoutRowId)
            {
                CopyNumbered(table);
            }
            else if (!Copy(table, "").IsWhole)
            {
                Copy(table, "ORDER BY 1 DESC, 2 DESC");
            }
        }
    }

    /// <summary>
    /// Leaps over damage in growing steps, and reads back from where it lands. The first column of
    /// such a table is its <c>number</c>.
    /// </summary>
    private void CopyNumbered(string table)
    {
        for (long good = 0, after = 0; after < RowMax; after += 1 + ((after - good) / 16))
        {
            Copy(table, "WHERE rowid > ?1 AND rowid <= ?2 ORDER BY rowid DESC", good, after);
            var (isWhole, last) = Copy(table, "WHERE rowid > ?1 ORDER BY rowid", after);
            if (isWhole)
            {
                return;
            }

            (good, after) = last > after && last < RowMax ? (last, last) : (good, after);
        }
    }

    /// <summary>Copies rows up to the first damage; returns the number of the last one.</summary>
    private (bool IsWhole, long Last) Copy(string table, string selection, params object[] bounds)
    {
        var (insert, last) = ((string?)null, 0L);
        using var rows = from.Rows($"SELECT * FROM {table} {selection}", bounds).GetEnumerator();
        bool? hasRow;
        while ((hasRow = TryMove(rows)) is true)
        {
            stop.ThrowIfCancellationRequested();
            var values = new object[rows.Current.FieldCount];
            rows.Current.GetValues(values);
            insert ??= $"INSERT OR IGNORE INTO {table} "
                + $"VALUES({string.Join(',', values.Select(_ => '?'))})";
            to.Run(insert, [.. values.Select(value => value is DBNull or double ? null : value)]);
            last = values[0] as long? ?? 0;
            if (++_rows % RowsPerReport == 0)
            {
                progress?.Report($"{_rows} rows copied");
            }
        }

        Damaged.UnionWith(hasRow is null ? [table] : []);
        return (hasRow is false, last);
    }

    /// <summary>Null at a page that cannot be read.</summary>
    private static bool? TryMove(IEnumerator<SqliteDataReader> rows)
    {
        try
        {
            return rows.MoveNext();
        }
        catch (SqliteException e)
            when (e.SqliteErrorCode is raw.SQLITE_CORRUPT or raw.SQLITE_IOERR or raw.SQLITE_TOOBIG)
        {
            return null;
        }
    }
}
