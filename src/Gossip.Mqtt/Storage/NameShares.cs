namespace Gossip.Mqtt.Storage;

/// <summary>
/// Divides the room of a latest-value topic among authenticated names. A name may use a multiple of
/// what remains free, so it never gets all. Thread-safe.
/// </summary>
/// <param name="limits">The limits of the topic's live data and of the node's memory.</param>
/// <param name="keepEnded">How long a deleted or expired key still takes up room.</param>
/// <param name="time">Measures that duration.</param>
internal sealed class NameShares(Footprint limits, TimeSpan keepEnded, TimeProvider time)
{
    /// <summary>The name of all clients that have not authenticated.</summary>
    public const string Anonymous = "";

    /// <summary>A node keeps this part of its memory for small topics when others are full.
    /// </summary>
    private const int SmallTopicDivisor = 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Charge> _charges = [];
    private readonly Dictionary<string, Footprint> _byName = [];
    private readonly LinkedList<(long At, string Key)> _ended = [];
    private Footprint _total;

    /// <summary>How many times the free room a name may use.</summary>
    public int Multiple { get; init; } = 1;

    /// <summary>Whether an authenticated name uses any room.</summary>
    public bool HasAuthenticated => HasOtherThan(Anonymous);

    /// <summary>Returns the number of keys that have not ended.</summary>
    public int CountLive()
    {
        using var scope = _gate.EnterScope();
        return _charges.Count - _ended.Count;
    }

    public bool HasOtherThan(string name)
    {
        using var scope = _gate.EnterScope();
        ReleaseForgotten();
        return _byName.Count > (_byName.ContainsKey(name) ? 1 : 0);
    }

    /// <summary>Whether a name has used up its share of the topic's live data.</summary>
    public bool IsDataExceededBy(string name)
    {
        using var scope = _gate.EnterScope();
        return _byName.TryGetValue(name, out var used)
            && used.Data / Multiple > limits.Data - _total.Data;
    }

    /// <summary>Whether a name has used up its share of either limit.</summary>
    /// <param name="name">The name.</param>
    /// <param name="memoryUsed">The memory of all topics, which have one limit together.</param>
    public bool IsExceededBy(string name, long memoryUsed)
    {
        using var scope = _gate.EnterScope();
        ReleaseForgotten();
        var freeMemory = Math.Max(
            limits.Memory - Math.Max(memoryUsed, _total.Memory),
            (limits.Memory / SmallTopicDivisor) - _total.Memory);
        return IsDataExceededBy(name)
            || (_byName.TryGetValue(name, out var used) && used.Memory / Multiple > freeMemory);
    }

    /// <summary>Returns the charge of a key, or null if it has none or has ended.</summary>
    public Charge? FindLive(string key)
    {
        using var scope = _gate.EnterScope();
        return _charges.GetValueOrDefault(key) is { Ending: null } live ? live : null;
    }

    /// <summary>Replaces the charge of a key.</summary>
    public void Set(string key, Charge charge)
    {
        using var scope = _gate.EnterScope();
        Release(key);
        _charges[key] = charge;
        Add(charge.Name, charge.Size);
    }

    /// <summary>
    /// Adds to the charge of a key until the next <see cref="Set"/>. A key without a charge gets
    /// one that has ended, so that it lapses if the write fails.
    /// </summary>
    public void Raise(string key, string name, Footprint added)
    {
        using var scope = _gate.EnterScope();
        if (_charges.TryGetValue(key, out var charge))
        {
            _charges[key] = charge with { Size = charge.Size + added };
            Add(charge.Name, added);
        }
        else
        {
            SetEndedIfUnknown(key, name, added);
        }
    }

    /// <summary>Charges a key that has no value, unless it has a charge.</summary>
    public void SetEndedIfUnknown(string key, string name, Footprint size)
    {
        using var scope = _gate.EnterScope();
        if (!_charges.ContainsKey(key))
        {
            Set(key, new(name, size));
            End(key);
        }
    }

    /// <summary>Notes that a key was deleted or has expired.</summary>
    public void End(string key)
    {
        using var scope = _gate.EnterScope();
        ReleaseForgotten();
        if (FindLive(key) is { } charge)
        {
            var size = charge.Size - Footprint.OfBytes(charge.FreedAtEnd);
            var ending = _ended.AddLast((time.GetTimestamp(), key));
            Set(key, new(charge.Name, size) { Ending = ending });
        }
    }

    /// <summary>Adds to what a name uses, without a key. A negative size takes it back.</summary>
    public void Add(string? name, Footprint size)
    {
        using var scope = _gate.EnterScope();
        _total += size;
        if (name is null)
        {
            return;
        }

        _byName[name] = _byName.GetValueOrDefault(name) + size;
        if (_byName[name] == default)
        {
            _byName.Remove(name);
        }
    }

    private void ReleaseForgotten()
    {
        while (_ended.First?.Value is var (at, key) && time.GetElapsedTime(at) >= keepEnded)
        {
            Release(key);
        }
    }

    private void Release(string key)
    {
        if (!_charges.Remove(key, out var charge))
        {
            return;
        }

        Add(charge.Name, default(Footprint) - charge.Size);
        if (charge.Ending is { } ending)
        {
            _ended.Remove(ending);
        }
    }

    /// <summary>The room that one key takes.</summary>
    /// <param name="Name">Who wrote the value, or null if it was no MQTT client.</param>
    /// <param name="Size">The room.</param>
    internal sealed record Charge(string? Name, Footprint Size)
    {
        /// <summary>The bytes that become free as soon as the key has ended.</summary>
        public int FreedAtEnd { get; init; }

        /// <summary>The memory up to which a name that has used up its share may replace it.
        /// </summary>
        public long Allowance { get; init; }

        public LinkedListNode<(long At, string Key)>? Ending { get; init; }
    }
}
