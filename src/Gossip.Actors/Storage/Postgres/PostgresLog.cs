using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Storage.Postgres;

/// <summary>The log messages about PostgreSQL.</summary>
internal static partial class PostgresLog
{
    /// <summary>Warns about TLS checks that the settings ask for and that do not happen.</summary>
    public static void ReportTls(ILogger logger, GossipOptions options)
    {
        ReportTls(logger, "database", options.Database);
        ReportTls(logger, "actor-database", options.ActorDatabase);
        ReportTls(logger, "shared-database", options.SharedDatabase);
    }

    [LoggerMessage(580, LogLevel.Warning, "{notice}")]
    public static partial void TablesPlaced(this ILogger logger, string notice);

    [LoggerMessage(581, LogLevel.Information,
        "The snapshots and events of the topic actor {id} were moved from the schema {schema} to "
        + "gossip.")]
    public static partial void ActorRowsMoved(this ILogger logger, string id, string schema);

    [LoggerMessage(582, LogLevel.Warning,
        "The tables of topic actors stay in the schema {schema}, because the schema gossip is "
        + "missing or closed to this role. They are moved once it can be used. "
        + PostgresPlacement.HowToCreate + ".")]
    public static partial void ActorTablesStay(this ILogger logger, string schema);

    [LoggerMessage(583, LogLevel.Error, "Topic actor '{name}' cannot start yet. {reason}")]
    public static partial void ActorDatabaseUnusable(
        this ILogger logger, string name, string reason);

    [LoggerMessage(585, LogLevel.Warning,
        "The node is opening new connections to the database '{database}', because {reason}.")]
    public static partial void ServerLeft(this ILogger logger, string database, string reason);

    [LoggerMessage(586, LogLevel.Warning,
        "The start waits up to {seconds} seconds for the database. {reason}")]
    public static partial void WaitingForDatabase(
        this ILogger logger, double seconds, string reason);

    [LoggerMessage(587, LogLevel.Warning,
        "The shared database '{database}' has moved, or is a copy or a restore. No environment "
        + "name tells it from the original, so this instance continues its pending work. If it is "
        + "a copy that must not do so, stop the instances and run: DROP SCHEMA gossip_seats "
        + "CASCADE.")]
    public static partial void DatabaseMoved(this ILogger logger, string database);

    [LoggerMessage(588, LogLevel.Warning,
        "The publication {publication} includes the schema gossip_seats. It exports the nodes' "
        + "keys and the member secret. Limit it to your own tables: {remedy}")]
    public static partial void SchemaPublished(
        this ILogger logger, string publication, string remedy);

    [LoggerMessage(589, LogLevel.Information,
        "The copy '{database}' was cleared. Its stored messages are deleted, including delayed and "
        + "recurring ones, and so is the state of its consumers.")]
    public static partial void CopyCleared(this ILogger logger, string database);

    private static void ReportTls(ILogger logger, string setting, string? database)
    {
        if (database is null)
        {
            return;
        }

        var settings = PostgresConnectionString.Parse(database);
        foreach (var warning in PostgresTls.OfProcess.WarningsOf(settings))
        {
            TlsCheckMissing(logger, setting, warning);
        }
    }

    [LoggerMessage(584, LogLevel.Warning, "The setting {setting} {warning}")]
    private static partial void TlsCheckMissing(ILogger logger, string setting, string warning);
}
