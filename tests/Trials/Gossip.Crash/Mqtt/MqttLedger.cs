namespace Gossip.Crash;

/// <summary>
/// Records which messages were acknowledged, and which devices received them. It learns both from
/// the clients alone.
/// </summary>
internal sealed class MqttLedger(int devices)
{
    private readonly Lock _gate = new();
    private readonly HashSet<long> _acknowledged = [];

    private readonly HashSet<long>[] _received =
        [.. Enumerable.Range(0, devices).Select(_ => new HashSet<long>())];

    private long _lastNumber;

    public int Acknowledged => _acknowledged.Count;

    public int Repeated { get; private set; }

    /// <summary>Returns the number of a new message.</summary>
    public long NextNumber() => Interlocked.Increment(ref _lastNumber);

    public void RecordAcknowledgement(long message)
    {
        lock (_gate)
        {
            _acknowledged.Add(message);
        }
    }

    public void RecordDelivery(int device, long message)
    {
        lock (_gate)
        {
            Repeated += _received[device].Add(message) ? 0 : 1;
        }
    }

    /// <summary>Counts each acknowledged message once for every device that lacks it.</summary>
    public int CountMissing(long before = long.MaxValue)
    {
        lock (_gate)
        {
            return _received.Sum(received =>
                _acknowledged.Count(message => message < before && !received.Contains(message)));
        }
    }
}
