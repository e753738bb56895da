namespace Gossip.Actors.Protocol.Replication.Mesh;

/// <summary>
/// Limits the messages with heads that one peer gets of one topic. Heads only reveal a push that
/// failed; in a steady stream of entries there would be four of them for each push. Nothing is left
/// out: a log that must wait is told later, as it is then.
/// </summary>
internal sealed class HeadsThrottle(GossipMeshOptions options)
{
    private readonly TokenBucket _messages = new(options.HeadsPerSecond, options.HeadsBurst);
    private readonly SortedSet<LogId> _waiting = [];

    public bool IsWaiting => _waiting.Count > 0;

    /// <summary>Adds logs that grew; returns all that wait if a message may go, else none.
    /// </summary>
    public LogId[] Pass(LogId[] grown, TimeSpan now)
    {
        foreach (var log in grown)
        {
            _waiting.Add(log);
        }

        return IsWaiting && _messages.Take(1, now) == 1 ? TakeAll() : [];
    }

    /// <summary>Returns all logs that wait, whatever the limit says.</summary>
    public LogId[] TakeAll()
    {
        LogId[] due = [.. _waiting];
        _waiting.Clear();
        return due;
    }
}
