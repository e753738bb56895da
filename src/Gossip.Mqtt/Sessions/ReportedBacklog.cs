namespace Gossip.Mqtt.Sessions;

/// <summary>
/// Decides which number of waiting messages a client's record shows, and when a change of that
/// number is worth a write.
/// </summary>
internal sealed class ReportedBacklog
{
    private (WaitingCount Waiting, long Steps) _sample;
    private WaitingCount _reported;

    /// <summary>It is zero for a client that keeps up, whose messages are merely under way.
    /// </summary>
    public WaitingCount Current { get; private set; }

    /// <summary>Whether the number has reached or left zero, doubled, halved or become open-ended.
    /// </summary>
    public bool IsOutdated => Current != _reported
        && (Current.Messages >= 2L * _reported.Messages
            || 2L * Current.Messages <= _reported.Messages
            || (Current.MayHaveMore && !_reported.MayHaveMore));

    /// <summary>Notes the client's state. Call it at regular intervals.</summary>
    /// <param name="waiting">What waits now.</param>
    /// <param name="steps">The sum of the messages sent and acknowledged so far.</param>
    public void Sample(WaitingCount waiting, long steps)
    {
        var isBehind = steps - _sample.Steps < _sample.Waiting.Messages
            || (_sample.Waiting.MayHaveMore && waiting.MayHaveMore);
        Current = isBehind && waiting.Messages > 0 ? waiting : default;
        _sample = (waiting, steps);
    }

    public void NoteReported() => _reported = Current;
}
