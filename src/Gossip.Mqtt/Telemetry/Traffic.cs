namespace Gossip.Mqtt.Telemetry;

/// <summary>The packets of all connections in one direction. Thread-safe.</summary>
internal sealed class Traffic
{
    private long _packets;
    private long _bytes;

    public long Packets => Interlocked.Read(ref _packets);

    /// <summary>The size of the packets, without what TLS and WebSocket add.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    public void Add(int packets, long bytes)
    {
        Interlocked.Add(ref _packets, packets);
        Interlocked.Add(ref _bytes, bytes);
    }
}
