namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Entries that wait for a policy that would admit them. Few are kept, for a short time: dropped
/// ones come again with anti-entropy.
/// </summary>
internal sealed class EntriesAwaitingPolicy
{
    /// <summary>Limit in bytes: room for the first entries of a newly invited author.</summary>
    public const int BytesMax = 2 * ProtocolLimits.EntryBytesMax;

    private readonly SortedDictionary<Link, Queue<Entry>> _waiting = [];
    private readonly SortedDictionary<Link, int> _bytes = [];

    /// <summary>Adds an entry. When full, the largest link loses its oldest ones.</summary>
    public void Add(Link link, Entry entry)
    {
        if (_waiting.TryAdd(link, []))
        {
            _bytes[link] = 0;
        }

        _waiting[link].Enqueue(entry);
        _bytes[link] += entry.Size;
        while (_bytes.Values.Sum() > BytesMax)
        {
            var most = _bytes.MaxBy(b => b.Value).Key;
            _bytes[most] -= _waiting[most].Dequeue().Size;
        }
    }

    /// <summary>Removes and returns all entries, by link and in order of arrival.</summary>
    public (Link Link, Entry Entry)[] TakeAll()
    {
        (Link, Entry)[] all = [.. _waiting.SelectMany(w => w.Value.Select(e => (w.Key, e)))];
        _waiting.Clear();
        _bytes.Clear();
        return all;
    }
}
