using Gossip.Actors.Storage.Sqlite;

namespace Gossip.NodeSimulation;

/// <summary>
/// Checks that the merged commits of all instances leave consistent tables in each shared database,
/// and that every instance has followed them.
/// </summary>
internal sealed class StoreChecks(World world)
{
    private const string OfLog = "FROM entries WHERE log = l.number";

    /// <summary>Each query finds the topics that fail a check.</summary>
    private static readonly (string Check, string Query)[] Checks =
    [
        ("stored-twice", "SELECT topic FROM entries GROUP BY id HAVING count(*) > 1"),
        ("wrong-sums", $"""
            SELECT topic FROM logs l WHERE closed_at IS NULL AND (entries, payloads, bytes) <>
                (SELECT count(*), total(payload_count), total(size) {OfLog})
            """),
        ("wrong-segments", """
            SELECT topic FROM logs l WHERE closed_at IS NULL AND (entries, bytes) <>
                (SELECT total(entries), total(bytes) FROM segments WHERE log = l.number)
            """),
        ("below-floor", $"""
            SELECT topic FROM logs l WHERE closed_at IS NULL
                AND EXISTS(SELECT 1 {OfLog} AND seq < l.floor)
            """),
        ("hole-below-head", $"""
            SELECT topic FROM logs l WHERE lost = '' AND head >= floor
                AND head - floor + 1 <> (SELECT count(*) {OfLog} AND seq BETWEEN l.floor AND l.head)
            """),
        ("wrong-placement", $"""
            SELECT topic FROM logs l WHERE closed_at IS NULL AND EXISTS(SELECT 1 {OfLog}
                AND (seq <= l.delivered) <> (coalesce(position, 0) > 0))
            """),
        ("beyond-last-position", """
            SELECT topic FROM entries e JOIN topics t ON t.number = topic
                WHERE e.position > t.position
            """),
    ];

    private readonly List<ReplicaWatch> _watches = [];

    public void Watch(Instance instance)
    {
        if (instance.Machine.Database is { } database)
        {
            _watches.Add(new(world, instance, database.OneStore));
            instance.Start(_watches[^1].RunAsync);
        }
    }

    public IEnumerable<Finding> FindUnmet()
    {
        var databases = world.AllMachines.Select(machine => machine.Database?.OneStore).Distinct();
        foreach (var tables in databases.OfType<SimulatedOneStore>())
        {
            CheckTables(tables);
        }

        return _watches.SelectMany(watch => watch.FindUnmet());
    }

    private void CheckTables(SimulatedOneStore tables)
    {
        using var session = SqliteSession.OpenReadOnly(tables.File);
        foreach (var (check, query) in Checks)
        {
            if (session.Scalar($"SELECT name FROM topics WHERE number IN ({query})") is { } topic)
            {
                world.Ledger.Add(new(
                    $"one-store.tables.{check}", $"{tables.Name} has this in topic '{topic}'."));
            }
        }
    }
}
