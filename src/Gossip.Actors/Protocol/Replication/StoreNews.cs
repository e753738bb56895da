using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// What a store that several nodes share answers to a commit: where it has placed the entries, and
/// what the other nodes have changed since the previous answer.
/// </summary>
internal sealed record StoreNews
{
    /// <summary>Nothing of the commit was written, because it was made for an outdated state.
    /// </summary>
    public static readonly StoreNews Refused = new() { IsRefused = true, MustReload = true };

    public bool IsRefused { get; private init; }

    /// <summary>Whether the topic has changed in a way that only a new load shows.</summary>
    public bool MustReload { get; init; }

    /// <summary>Whether the commit has added anything that other nodes had not stored.</summary>
    public bool HasWritten { get; init; }

    /// <summary>The position of each of the commit's placements; 0 for a deleted entry.</summary>
    public ImmutableArray<long> Positions { get; init; } = [];

    /// <summary>The last position of the topic.</summary>
    public long Position { get; init; }

    /// <summary>The entries that other nodes have placed, in their order.</summary>
    public ImmutableArray<(long Position, Entry Entry)> Entries { get; init; } = [];

    /// <summary>
    /// The logs that have changed. If there are none, the entries are all that has changed.
    /// Otherwise they can be incomplete.
    /// </summary>
    public ImmutableArray<LogRecord> Logs { get; init; } = [];

    /// <summary>The entries above the gaps of those logs, and beside their lost slots.</summary>
    public ImmutableArray<OutOfOrderEntry> Islands { get; init; } = [];
}
