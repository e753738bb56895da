namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// Stands for a log in a <see cref="MessageFrontier"/>: 96 bits of the hash of its id. That is
/// short enough for a cursor, and long enough that nobody can make a log with the key of another.
/// </summary>
internal readonly record struct LogKey(ulong High, uint Low) : IComparable<LogKey>
{
    public const int Bytes = 12;

    /// <summary>Computes a hash, so a caller that needs many keys should remember them.</summary>
    public static LogKey Of(LogId log)
    {
        Span<byte> bytes = stackalloc byte[LogId.Bytes];
        log.Write(bytes);
        var hash = Hash.Of("gossip/log-key/1", bytes);
        return new(hash.A, (uint)(hash.B >> 32));
    }

    public int CompareTo(LogKey other) =>
        High != other.High ? High.CompareTo(other.High) : Low.CompareTo(other.Low);

    public override string ToString() => $"{High:x16}{Low:x8}";
}
