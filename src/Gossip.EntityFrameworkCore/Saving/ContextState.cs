using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace Gossip.EntityFrameworkCore;

/// <summary>What this package remembers about one context. Not thread-safe, like that.</summary>
internal sealed class ContextState
{
    private static readonly ConditionalWeakTable<DbContext, ContextState> All = [];

    /// <summary>The topics of the rows that were added since the last commit.</summary>
    public HashSet<string> Topics { get; } = [];

    /// <summary>The snapshots to which the context may still return.</summary>
    public List<TrackerSnapshot> Snapshots { get; } = [];

    /// <summary>Null outside the inbox.</summary>
    public InboxPublishes? Publishes { get; set; }

    /// <summary>The changes that a handler has tried to save, and that are still there.</summary>
    public HashSet<EntityEntry>? Tried { get; set; }

    public static ContextState Of(DbContext db) => All.GetOrAdd(db, _ => new());

    public static ContextState? Find(DbContext? db) =>
        db is not null && All.TryGetValue(db, out var state) ? state : null;

    public string[] RemoveTopics()
    {
        string[] removed = [.. Topics];
        Topics.Clear();
        return removed;
    }
}
