using System.Collections.Concurrent;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Keeps retention from entries that entities need. A hold is the named subscription
/// <c>entities/TYPE</c>: it is in every backup, people see it, and can remove it with the class.
/// Nothing goes but what each holder has released since this node started.
/// </summary>
internal sealed class RetentionHolds
{
    public const string Prefix = "entities/";

    private readonly ConcurrentDictionary<(TopicId, string), Func<LogId, long>> _released = new();

    /// <summary>Sets the last slot of each log that a class does not need.</summary>
    public void Release(TopicId topic, string type, Func<LogId, long> headOf) =>
        _released[(topic, Prefix + type)] = headOf;

    /// <summary>Marks the segments that are held as staying.</summary>
    public async Task<Signal> ApplyAsync(
        Signal.StorageMeasured measured, IEntryStore store, CancellationToken stop)
    {
        var (topic, segments) = measured;
        var holds = segments.Any(segment => segment.CanGo)
            ? await HoldsAsync(topic, store, stop).ConfigureAwait(false)
            : [];
        return new Signal.StorageMeasured(
            topic, [.. segments.Select(s => IsHeld(s) ? s with { CanGo = false } : s)])
        {
            HeldBytes = segments.Where(IsHeld).Sum(segment => segment.Bytes),
        };

        bool IsHeld(Segment segment) =>
            segment.CanGo && holds.Any(headOf => segment.FloorAbove > headOf(segment.Log));
    }

    /// <summary>
    /// Whether an entry has part of a checkpoint that no settled one has replaced: it may be all
    /// that is left of some events. Until the policy is loaded, any log may have one.
    /// </summary>
    public async Task<bool> IsNeededAsync(
        Entry entry, PolicyView? policy, IEntryStore store, CancellationToken stop)
    {
        var (topic, (log, seq)) = (entry.SignedHeader.Topic, entry.Dot);
        return policy?.CheckpointGrants.Contains(log.Invitation) is not false
            && entry.Payloads.Any(p => p.Headers.Any(h => h.Key == Payload.CheckpointHeader))
            && (await HoldsAsync(topic, store, stop).ConfigureAwait(false))
                .Any(headOf => headOf(log) < seq);
    }

    private async Task<Func<LogId, long>[]> HoldsAsync(
        TopicId topic, IEntryStore store, CancellationToken stop) =>
    [
        .. from reader in await store.ReadersAsync(topic, stop).ConfigureAwait(false)
           where reader.Name.StartsWith(Prefix, StringComparison.Ordinal)
           select _released.GetValueOrDefault((topic, reader.Name), _ => 0),
    ];
}
