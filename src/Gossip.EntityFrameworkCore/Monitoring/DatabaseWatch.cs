using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Refuses rows that would be saved where this process's relay does not look, as with a database or
/// a schema for each tenant. Thread-safe.
/// </summary>
internal sealed class DatabaseWatch
{
    /// <summary>The keys of a connection string that name a place, and not a way to get there.
    /// </summary>
    private static readonly string[] PlaceKeys =
    [
        "host", "server", "address", "addr", "data source", "datasource", "filename", "port",
        "database", "db", "initial catalog", "search path", "searchpath", "options",
    ];

    private volatile Place? _last;
    private volatile string? _relayed;

    /// <summary>Tells this outbox from others; empty until the relay has read its table.</summary>
    public string Identity { get; private set; } = "";

    /// <summary>Returns why the context's rows must not be saved, or null.</summary>
    /// <remarks>Its connection must be open, because an interceptor can choose the database.
    /// </remarks>
    public InvalidOperationException? FindRefusal(DbContext db) =>
        _relayed is { } own && Describe(db) is { } place && place != own
        && TrackedRows.ListUnsaved(db).Any()
            ? new(
                $"Messages that are saved to {place} would never be published, because the relay "
                + $"reads only {own}. Nothing was saved. Keep all messages in one database, or "
                + "publish them through IGossipPublisher, outside the inbox.")
            : null;

    /// <summary>Call it after a query, because an interceptor can choose the database.</summary>
    public void NoteRelay(DbContext db)
    {
        _relayed = Describe(db);

        // The same path names another file on each machine.
        Identity = Providers.HasOneWriter(db)
            ? $"{_relayed} {Environment.MachineName} {Environment.CurrentDirectory}"
            : $"{_relayed}";
    }

    private string? Describe(DbContext db)
    {
        if (!db.Database.IsRelational())
        {
            return null;
        }

        var table = db.Model.FindEntityType(typeof(OutboxMessage))!.GetSchemaQualifiedTableName();
        var connection = db.Database.GetDbConnection().ConnectionString;
        var last = _last;
        if (last?.Connection != connection)
        {
            var settings = new DbConnectionStringBuilder { ConnectionString = connection };
            var names = PlaceKeys.Where(settings.ContainsKey).Select(key => settings[key]);
            _last = last = new(connection, string.Join(' ', names));
        }

        return $"{table} in '{last.Name}'";
    }

    private sealed record Place(string Connection, string Name);
}
