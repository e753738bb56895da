using System.Text;
using System.Text.RegularExpressions;
using Gossip.Actors.Storage;
using Microsoft.Data.Sqlite;

namespace Gossip.NodeSimulation;

/// <summary>
/// Knows which messages have lost their last copy with a disk. This is the only check that looks
/// into stores. It searches their rows for markers, and so needs none of the product's formats.
/// </summary>
internal sealed partial class StoredCopies(World world)
{
    private static readonly Situation LastCopyDestroyed =
        new("disks: the last copy of a message was destroyed");

    private readonly Dictionary<string, TimeSpan> _destroyedAt = [];

    /// <summary>Returns a text that this class finds in the data or headers of a message.</summary>
    public static string Marker(string feature, int number) => $"~{feature}-{number}~";

    /// <summary>Such a message may still return from the network or from another image.</summary>
    public bool WasDestroyed(string marker, TimeSpan since = default) =>
        _destroyedAt.TryGetValue(marker, out var at) && at >= since;

    /// <summary>Replaces the content of disks or seats, and records what was lost.</summary>
    public void ReplaceDisks(string place, Action replace)
    {
        var lost = world.Disks.SelectMany(FindMarkers).ToHashSet();
        replace();
        lost.ExceptWith(world.Disks.SelectMany(FindMarkers));
        foreach (var marker in lost)
        {
            _destroyedAt[marker] = world.Now;
        }

        world.Ledger.Count(LastCopyDestroyed, lost.Count > 0);
        world.Trace.Add(place, $"has another disk; destroyed: [{string.Join(' ', lost)}]");
    }

    [GeneratedRegex(@"~[a-z-]+\d+~")]
    private static partial Regex MarkerPattern();

    /// <summary>Reads a copy, because opening the store itself would change its files.</summary>
    private HashSet<string> FindMarkers(Disk disk)
    {
        var copy = new Disk(world.PathOf("inspected"));
        copy.Load(disk.CreateImage());
        var file = Path.Combine(copy.Path, SqliteStore.FileName);
        if (!File.Exists(file))
        {
            return [];
        }

        using var store = new SqliteConnection($"Data Source={file};Pooling=false");
        store.Open();
        var tables = Read<string>(
            store, "SELECT name FROM sqlite_schema WHERE name IN ('entries', 'tail')");

        // A record of the tail can continue in the next row.
        var content = string.Concat(tables
            .SelectMany(table => Read<byte[]>(store, $"SELECT * FROM {table}"))
            .Select(Encoding.Latin1.GetString));
        return [.. MarkerPattern().Matches(content).Select(match => match.Value)];
    }

    private static List<T> Read<T>(SqliteConnection store, string query)
    {
        using var command = new SqliteCommand(query, store);
        using var rows = command.ExecuteReader();
        var row = new object[rows.FieldCount];
        List<T> values = [];
        while (rows.Read())
        {
            rows.GetValues(row);
            values.AddRange(row.OfType<T>());
        }

        return values;
    }
}
