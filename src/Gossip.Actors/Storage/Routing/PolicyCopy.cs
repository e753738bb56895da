using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Routing;

/// <summary>
/// Moves the <see cref="StoredPolicy"/> of a memory topic between the disk and memory. The disk is
/// written first, so after a failed commit it can have more than memory, but never less.
/// </summary>
internal static class PolicyCopy
{
    /// <summary>Adds to memory what only the disk has.</summary>
    public static async Task LoadAsync(
        IEntryStore disk, MemoryStore memory, TopicRef topic, long generation,
        CancellationToken stop)
    {
        if (topic.Name.IsPublic)
        {
            return;
        }

        var stored = await disk.LoadAsync(topic, generation, stop).ConfigureAwait(false);
        var held = await memory.LoadAsync(topic, generation, stop).ConfigureAwait(false);

        // Nothing of a policy log is delivered. Of other logs, memory knows more than the disk.
        var known = held.Logs.Select(log => log.Log).ToHashSet();
        var logs = stored.Logs.RemoveAll(log => log.Delivered > 0 && known.Contains(log.Log));
        var entries = new List<Entry>();
        foreach (var log in logs)
        {
            entries.AddRange(
                await ReadAllAsync(disk, topic.Id, log.Log, stop).ConfigureAwait(false));
        }

        var missing = new TopicCommit
        {
            Topic = topic.Id,
            Number = 0,
            Entries = await WithoutHeldAsync(memory, entries, stop).ConfigureAwait(false),
            Logs = logs,
            Policies = [.. stored.Policies.ExceptBy(held.Policies.Select(e => e.Id), e => e.Id)],
            Unconfirmed = stored.Unconfirmed,
        };
        await memory.CommitAsync(missing, generation, stop).ConfigureAwait(false);
    }

    /// <summary>Writes a change to disk, which may have a rotation from an earlier attempt.
    /// </summary>
    public static async Task SaveAsync(
        IEntryStore disk, TopicCommit change, long generation, CancellationToken stop)
    {
        var entries = await WithoutHeldAsync(disk, change.Entries, stop).ConfigureAwait(false);
        await disk.CommitAsync(change with { Entries = entries }, generation, stop)
            .ConfigureAwait(false);
    }

    private static async Task<List<Entry>> ReadAllAsync(
        IEntryStore store, TopicId topic, LogId log, CancellationToken stop)
    {
        var entries = new List<Entry>();
        for (var first = 1L; await store
            .ReadAsync(topic, log, new(first, Dot.SeqMax), int.MaxValue, int.MaxValue, stop)
            .ConfigureAwait(false) is [.., var last] page; first = last.Dot.Seq + 1)
        {
            entries.AddRange(page);
        }

        return entries;
    }

    private static async Task<ImmutableArray<Entry>> WithoutHeldAsync(
        IEntryStore store, IEnumerable<Entry> entries, CancellationToken stop)
    {
        var missing = ImmutableArray.CreateBuilder<Entry>();
        foreach (var entry in entries)
        {
            if (await store.FindAsync(entry.Id, stop).ConfigureAwait(false) is null)
            {
                missing.Add(entry);
            }
        }

        return missing.DrainToImmutable();
    }
}
