namespace Gossip.Actors.Protocol.Replication;

/// <summary>Keeps the headers of undelivered entries from one commit to the next.</summary>
internal sealed class HeaderCache
{
    /// <summary>Log ids that are shared at most, since a clock can name invented logs.</summary>
    private const int SharedIdsMax = 65_536;

    private readonly Dictionary<LogId, Dictionary<long, DeliveryHeader>> _logs = [];
    private readonly HashSet<LogId> _sharedIds = [];

    /// <summary>The sum of <see cref="DeliveryHeader.Bytes"/>.</summary>
    public long Bytes { get; private set; }

    public void Add(LogId log, DeliveryHeader header)
    {
        Remove(new(log, header.Seq));
        if (!_logs.TryGetValue(log, out var headers))
        {
            _logs[log] = headers = [];
        }

        headers.Add(header.Seq, Compact(header));
        Bytes += header.Bytes;
    }

    /// <summary>Removes the header of a slot and returns it; null if there is none.</summary>
    public DeliveryHeader? Remove(Dot dot)
    {
        if (!_logs.TryGetValue(dot.Log, out var headers)
            || !headers.Remove(dot.Seq, out var header))
        {
            return null;
        }

        Bytes -= header.Bytes;
        return header;
    }

    public void RemoveLog(LogId log)
    {
        if (_logs.Remove(log, out var headers))
        {
            Bytes -= headers.Values.Sum(header => header.Bytes);
        }
    }

    public void Clear()
    {
        _logs.Clear();
        Bytes = 0;
    }

    /// <summary>
    /// Returns a copy whose clock shares its log ids with other copies. A decoded clock has objects
    /// of its own for each id, which take four times the memory of the clock itself.
    /// </summary>
    public DeliveryHeader Compact(DeliveryHeader header) => header with
    {
        Clock = [.. header.Clock.Select(named => named with { Log = Share(named.Log) })],
    };

    /// <summary>Frees the table of shared ids. Copies that exist stay valid.</summary>
    public void ReleaseIds()
    {
        if (_sharedIds.Count > 0)
        {
            _sharedIds.Clear();
            _sharedIds.TrimExcess();
        }
    }

    private LogId Share(LogId log)
    {
        if (_sharedIds.TryGetValue(log, out var shared))
        {
            return shared;
        }

        if (_sharedIds.Count == SharedIdsMax)
        {
            ReleaseIds();
        }

        _sharedIds.Add(log);
        return log;
    }
}
