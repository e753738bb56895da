using System.Text.Json.Serialization;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// The latest value of a key: Data if it is UTF-8, and otherwise Base64. Version is in Unix
/// microseconds, and ExpiresAt in Unix milliseconds.
/// </summary>
internal sealed record LatestValueShape(
    string Key, long Version, string Author,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Data,
    [property: JsonIgnore(Condition = WhenWritingNull)] string? Base64,
    [property: JsonIgnore(Condition = WhenWritingNull)] SortedDictionary<string, string>? Headers,
    [property: JsonIgnore(Condition = WhenWritingNull)] long? ExpiresAt)
{
    public static LatestValueShape Of(LatestValue<ReadOnlyMemory<byte>> value)
    {
        var content = ResponseMapper.Shape(new Payload(value.Value, [.. value.Headers]));
        return new(
            value.Key, value.Version, value.Author, content.Data, content.Base64, content.Headers,
            value.Expires?.ToUnixTimeMilliseconds());
    }
}

/// <summary>A page of values. Next is the key after which to continue, or null at the end.
/// </summary>
internal sealed record LatestPageShape(LatestValueShape[] Values, string? Next);

/// <summary>
/// The state of a key for a watcher. Current is null if the key was deleted or has expired. Initial
/// is true for the values that existed when the watch began.
/// </summary>
internal sealed record LatestChangeShape(string Key, LatestValueShape? Current, bool Initial)
{
    public static LatestChangeShape Of(LatestChange<ReadOnlyMemory<byte>> change) => new(
        change.Key, change.Current is { } value ? LatestValueShape.Of(value) : null,
        change.IsInitial);
}

/// <summary>Follows the current values in a watch, and says how many they were.</summary>
internal sealed record LatestReadyShape(int Count);

/// <summary>
/// Confirms a write. Id is that of its message, and Holders are the peers that confirmed.
/// Superseded is true if the write has lost to one with a higher version.
/// </summary>
internal sealed record LatestReceiptShape(
    string Key, string Id, string[] Holders, bool Superseded = false);

/// <summary>The receipts of a batch of writes, in its order.</summary>
internal sealed record LatestReceiptsShape(LatestReceiptShape[] Receipts);

/// <summary>The state of a latest-value topic on this node.</summary>
internal sealed record LatestStatusShape(
    string Topic, long Keys, long Deletions, long LiveBytes, long UncoveredBytes, int Snapshots,
    long Malformed, bool Incomplete, string? Problem, long MemoryBytes = 0)
{
    public static LatestStatusShape Of(LatestStatus status) => new(
        status.Topic, status.Keys, status.Deletions, status.LiveBytes, status.UncoveredBytes,
        status.Snapshots, status.Malformed, status.IsIncomplete, status.Problem,
        status.MemoryBytes);
}
