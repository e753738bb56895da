using System.Collections;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// This node's digests that a round has found equal to the peer's: those in a range of logs.
/// </summary>
internal sealed class EqualDigests(DigestTable held, LogRange range) : IEnumerable<LogDigest>
{
    /// <summary>Null if the log was not compared, or is not held.</summary>
    public LogDigest? Of(LogId log) => range.Contains(log) ? held.GetValueOrDefault(log) : null;

    public IEnumerator<LogDigest> GetEnumerator() =>
        held.Values.Where(digest => range.Contains(digest.Log)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
