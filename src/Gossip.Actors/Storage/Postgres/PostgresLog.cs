using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Storage;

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
        + "missing or closed to this role. To have them moved, run as an administrator: CREATE "
        + "SCHEMA gossip AUTHORIZATION ROLE_OF_THE_NODE.")]
    public static partial void ActorTablesStay(this ILogger logger, string schema);

    [LoggerMessage(583, LogLevel.Error, "Topic actor '{name}' cannot start yet. {reason}")]
    public static partial void ActorDatabaseUnusable(
        this ILogger logger, string name, string reason);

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
