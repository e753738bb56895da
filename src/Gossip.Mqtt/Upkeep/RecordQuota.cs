using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Keeps the clients of one authenticated name from filling the topic of sessions, which would lock
/// out all new clients. A name may use as much as remains free, so it never gets more than half.
/// Thread-safe.
/// </summary>
/// <param name="topicBytesMax">The limit of the topic's live data.</param>
/// <param name="memoryMax">The node's limit for the memory of all latest values.</param>
/// <param name="time">Measures how long an expired record remains.</param>
internal sealed class RecordQuota(long topicBytesMax, long memoryMax, TimeProvider time)
{
    public const string Refusal =
        "The sessions of its name use more space than remains for all others. Stop the client "
        + "that connects with ever new ids.";

    /// <summary>What the topic adds to a key and its value.</summary>
    private const int RecordOverhead = 64;

    /// <summary>What they take in memory besides their bytes.</summary>
    private const int MemoryOverhead = 512;

    /// <summary>A will of this size is about as harmless as the rest of a record.</summary>
    private const int SmallWillBytes = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Charge> _charges = [];
    private readonly Dictionary<string, long> _bytesByName = [];
    private readonly Queue<(long At, string Key, Charge Charge)> _expired = [];
    private long _bytes;

    private long BytesMax => Math.Min(topicBytesMax, memoryMax);

    /// <summary>Scaled so that the quota is used up before either limit is reached.</summary>
    private int Overhead => (int)Math.Max(RecordOverhead, MemoryOverhead * BytesMax / memoryMax);

    public bool IsExceededBy(string name)
    {
        lock (_gate)
        {
            ReleaseForgotten();
            return _bytesByName.GetValueOrDefault(name) > BytesMax - _bytes;
        }
    }

    /// <summary>A known client may return, unless its will could take up much more space.</summary>
    public bool Admits(ConnectionTerms terms, SessionRecord? previous) =>
        (previous is not null && !AddsCostlyWill(terms, previous))
        || !IsExceededBy(terms.Client.Name);

    public void Update(string key, string name, int valueBytes)
    {
        var charge = new Charge(name, key.Length + valueBytes + Overhead);
        lock (_gate)
        {
            Release(key);
            _charges[key] = charge;
            Add(name, charge.Bytes);
        }
    }

    /// <summary>An expired record takes up its space until snapshots omit it.</summary>
    public void NoteExpired(string key)
    {
        lock (_gate)
        {
            ReleaseForgotten();
            if (_charges.TryGetValue(key, out var charge))
            {
                _expired.Enqueue((time.GetTimestamp(), key, charge));
            }
        }
    }

    /// <summary>A will with a delay stays in its record after the connection has ended.</summary>
    private static bool AddsCostlyWill(ConnectionTerms terms, SessionRecord previous)
    {
        var freeBytes = terms.WillDelay > TimeSpan.Zero ? 0 : SmallWillBytes;
        return SizeOf(terms.Will) > Math.Max(freeBytes, SizeOf(previous.Will));
    }

    private static int SizeOf(ClientMessage? will) => will is null
        ? 0
        : will.Name.Length + will.Payload.Length + will.Headers.Values.Sum(text => text.Length);

    private void ReleaseForgotten()
    {
        while (_expired.TryPeek(out var oldest)
            && time.GetElapsedTime(oldest.At) >= SessionStore.KeepExpired)
        {
            _expired.Dequeue();
            if (ReferenceEquals(_charges.GetValueOrDefault(oldest.Key), oldest.Charge))
            {
                Release(oldest.Key);
            }
        }
    }

    private void Release(string key)
    {
        if (_charges.Remove(key, out var charge))
        {
            Add(charge.Name, -charge.Bytes);
        }
    }

    private void Add(string name, long bytes)
    {
        _bytes += bytes;
        _bytesByName[name] = _bytesByName.GetValueOrDefault(name) + bytes;
        if (_bytesByName[name] == 0)
        {
            _bytesByName.Remove(name);
        }
    }

    private sealed record Charge(string Name, int Bytes);
}
