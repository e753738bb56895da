using System.Collections.Concurrent;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Notices rows that are saved where this process's relay does not look, as with a database or a
/// schema for each tenant. Thread-safe.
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

    private readonly ConcurrentDictionary<string, bool> _saved = new();
    private volatile Place? _last;
    private volatile string? _relayed;

    /// <summary>The table that the relay reads; null until it has read it.</summary>
    public string? Relayed => _relayed;

    /// <summary>Some of the other tables to which this process has saved rows.</summary>
    public IEnumerable<string> Others => Relayed is { } own ? _saved.Keys.Except([own]) : [];

    public void NoteSave(DbContext db)
    {
        if (Describe(db) is { } place && !_saved.ContainsKey(place)
            && _saved.Count <= OutboxBacklog.NamedMax)
        {
            _saved[place] = true;
        }
    }

    /// <summary>Call it after a query, because an interceptor can choose the database.</summary>
    public void NoteRelay(DbContext db) => _relayed = Describe(db);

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
