using System.Data.Common;
using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Internal;
using Microsoft.EntityFrameworkCore.Storage;

namespace Gossip.EntityFrameworkCore;

/// <summary>What differs between the providers of EF Core.</summary>
internal static class Providers
{
    private const string Postgres = "Npgsql.EntityFrameworkCore.PostgreSQL";
    private const string SqlServer = "Microsoft.EntityFrameworkCore.SqlServer";
    private const string Sqlite = "Microsoft.EntityFrameworkCore.Sqlite";
    private const string OracleMySql = "MySql.EntityFrameworkCore";

    /// <summary>Returns a query for the database's time in Unix milliseconds, or null.</summary>
    public static string? ClockQueryOf(DbContext db) => db.Database.ProviderName switch
    {
        Postgres =>
            "SELECT CAST(extract(epoch FROM clock_timestamp()) * 1000 AS bigint) AS \"Value\"",
        SqlServer => "SELECT DATEDIFF_BIG(millisecond, '1970-01-01', SYSUTCDATETIME()) AS [Value]",
        { } name when name.Contains("MySql", StringComparison.Ordinal) =>
            "SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(3)) DIV 1000 AS Value",
        _ => null,
    };

    /// <summary>Reads what a dump changes, a bar, and what names the server. Null if unknown.
    /// </summary>
    public static async Task<string?> IdentifyAsync(DbContext db)
    {
        var table = db.Model.FindEntityType(typeof(OutboxTopic))!;
        var name = table.GetTableName()!;
        var query = db.Database.ProviderName switch
        {
            Postgres => db.Database.SqlQueryRaw<string>(
                DatabaseCopies.IdentifyInPostgres("{0}"),
                db.GetService<ISqlGenerationHelper>().DelimitIdentifier(name, table.GetSchema())),
            SqlServer => db.Database.SqlQueryRaw<string>(
                "SELECT CONCAT(name, CONVERT(varchar(30), create_date, 126), '|', @@SERVERNAME) "
                + "AS [Value] FROM sys.databases WHERE name = DB_NAME()"),
            { } other when other.Contains("MySql", StringComparison.Ordinal) =>
                db.Database.SqlQueryRaw<string>(
                    "SELECT CONCAT_WS(' ', table_schema, UNIX_TIMESTAMP(create_time), '|', "
                    + "@@hostname, @@port) AS Value FROM information_schema.tables "
                    + "WHERE table_schema = DATABASE() AND table_name = {0}",
                    name),
            _ => null,
        };
        try
        {
            var found = query is null ? [] : await query.ToListAsync().ConfigureAwait(false);
            return found is [] && db.Database.ProviderName == Postgres
                ? throw new InvalidOperationException(
                    $"The table {name} or its primary key is missing, as during a restore.")
                : found.FirstOrDefault();
        }
        catch (DbException e) when (!e.IsTransient)
        {
            // A server that only imitates one of these may lack its catalog.
            return null;
        }
    }

    /// <summary>Whether a list can be one parameter, which is faster than one for each item.
    /// </summary>
    public static bool HasListParameters(DbContext db) =>
        db.Database.ProviderName is Postgres or SqlServer or Sqlite;

    /// <summary>
    /// The most rows in one INSERT. SQLite finds each parameter by a linear search, SQL Server
    /// takes 2,100 of them, and an unknown database may lack the syntax for several rows.
    /// </summary>
    public static int RowsInInsert(DbContext db) => HasListParameters(db)
        || db.Database.ProviderName?.Contains("MySql", StringComparison.Ordinal) == true ? 125 : 1;

    /// <summary>Whether the relay and the application compete for one write lock.</summary>
    public static bool HasOneWriter(DbContext db) => db.Database.ProviderName == Sqlite;

    /// <summary>Oracle's provider writes a DELETE with an alias, which MariaDB refuses.</summary>
    public static bool TranslatesDeletions(DbContext db) => db.Database.ProviderName != OracleMySql;

    /// <summary>
    /// Returns the kind of time that a column accepts. Npgsql requires UTC for a timestamp with a
    /// time zone, and refuses it for one without.
    /// </summary>
    public static DateTimeKind TimeKindOf(DbContext db, IProperty column)
    {
        var type = column.GetRelationalTypeMapping().StoreType;
        var lacksZone = type.StartsWith("timestamp", StringComparison.OrdinalIgnoreCase)
            && !type.StartsWith("timestamptz", StringComparison.OrdinalIgnoreCase)
            && !type.Contains("with time zone", StringComparison.OrdinalIgnoreCase);
        return lacksZone && db.Database.ProviderName == Postgres
            ? DateTimeKind.Unspecified
            : DateTimeKind.Utc;
    }

    /// <summary>
    /// Returns the length of a column without a limit. EF Core defines it as -1, which existing
    /// migrations contain, but with that length Oracle's provider stores no bytes at all.
    /// </summary>
    public static int? UnlimitedLengthIn(ModelBuilder model)
    {
#pragma warning disable EF1001 // A model has no public way to its provider.
        var ofProvider = (model.Model as Model)?.ScopedModelDependencies?.Logger.Definitions;
#pragma warning restore EF1001
        return ofProvider?.GetType().Assembly.GetName().Name == OracleMySql ? null : -1;
    }
}
