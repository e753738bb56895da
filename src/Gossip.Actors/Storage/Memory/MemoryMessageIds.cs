using System.Runtime.InteropServices;

namespace Gossip.Actors.Storage.Memory;

/// <summary>The message ids of one topic in memory; see <see cref="IMessageIdStore"/>.</summary>
internal sealed class MemoryMessageIds(Func<LogId, MemoryLog> logOf)
{
    private readonly Dictionary<UInt128, List<IdentifiedMessage>> _byHash = [];
    private readonly Dictionary<Dot, List<IdentifiedMessage>> _byEntry = [];

    public IEnumerable<Did> Authors => _byEntry.Keys.Select(dot => dot.Log.Author);

    public void Write(TopicCommit commit)
    {
        foreach (var message in IdentifiedMessage.In(commit))
        {
            ListOf(_byHash, message.IdHash).Add(message);
            ListOf(_byEntry, message.Receipt.Dot).Add(message);
        }
    }

    public IdentifiedMessage[] Find(UInt128 hash, Func<IdentifiedMessage, bool> counts)
    {
        if (!_byHash.TryGetValue(hash, out var messages))
        {
            return [];
        }

        var counted = messages
            .Where(m => !logOf(m.Receipt.Dot.Log).IsDisputed(m.Receipt.Dot.Seq) && counts(m));
        return [.. counted.Take(IMessageIdStore.CopiesMax)];
    }

    public ILookup<MessageSlot, IdentifiedMessage> FindCopies(
        LogId log, SeqRange slots, Func<long, IdentifiedMessage, bool> counts) => (
        from seq in Enumerable.Sequence(slots.First, slots.Last, 1)
        from own in _byEntry.GetValueOrDefault(new(log, seq)) ?? []
        from copy in Find(
            own.IdHash,
            m => !ReferenceEquals(m, own) && m.Content == own.Content && counts(own.Time, m))
        select (own.Slot, Copy: copy)).ToLookup(pair => pair.Slot, pair => pair.Copy);

    public void Expire(long before)
    {
        foreach (var (dot, messages) in _byEntry)
        {
            if (messages[0].Time < before && dot.Seq < logOf(dot.Log).Record.FloorMax)
            {
                _byEntry.Remove(dot);
                messages.ForEach(Forget);
            }
        }
    }

    public void Remove(IEnumerable<Dot> entries)
    {
        foreach (var dot in entries)
        {
            if (_byEntry.Remove(dot, out var messages))
            {
                messages.ForEach(Forget);
            }
        }
    }

    private static List<IdentifiedMessage> ListOf<TKey>(
        Dictionary<TKey, List<IdentifiedMessage>> lists, TKey key)
        where TKey : notnull =>
        CollectionsMarshal.GetValueRefOrAddDefault(lists, key, out _) ??= new(capacity: 1);

    private void Forget(IdentifiedMessage message)
    {
        var others = _byHash[message.IdHash];
        others.Remove(message);
        if (others.Count == 0)
        {
            _byHash.Remove(message.IdHash);
        }
    }
}
