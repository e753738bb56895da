using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// The error for which each topic could not store its last commit. A topic restarts after a
/// failure, and seems well until it stores again; whoever asks why it lacks an entry is told this.
/// </summary>
internal sealed class TopicFaults(TimeProvider time)
{
    /// <summary>What is missing is asked for again every few seconds: an older error is over.
    /// </summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<TopicId, (string Code, long At)> _faults = new();
    private readonly ConcurrentDictionary<TopicId, long> _failedAt = new();
    private volatile bool _isAny;

    /// <summary>Waits for a commit; while all are well it costs nothing.</summary>
    public async Task NoteAsync(TopicId topic, Task commit)
    {
        try
        {
            await commit.ConfigureAwait(false);
            if (_isAny && _faults.ContainsKey(topic))
            {
                _failedAt[topic] = time.GetTimestamp();
                _faults.TryRemove(topic, out _);
            }
        }
        catch (Exception e)
            when (e is not StoreException { Fault: StoreFault.Superseded or StoreFault.Closed })
        {
            var now = _failedAt[topic] = time.GetTimestamp();
            (_faults[topic], _isAny) = ((CallErrors.Of(e).Code, now), true);
            throw;
        }
    }

    /// <summary>Returns the time since the last failure or recovery; null without any.</summary>
    public TimeSpan? MeasureSinceFailure(TopicId topic) =>
        _failedAt.TryGetValue(topic, out var at) ? time.GetElapsedTime(at) : null;

    /// <summary>Null while the topic stores what it gets.</summary>
    public string? Of(TopicId topic) =>
        _faults.TryGetValue(topic, out var fault) && time.GetElapsedTime(fault.At) < AgeMax
            ? fault.Code
            : null;
}
