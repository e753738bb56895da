namespace Gossip.FusionCache;

/// <summary>Records what the other instances of a cache have sent, to find out what is missing.
/// </summary>
internal sealed class SenderLedger(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Sender> _senders = [];

    /// <summary>The run of each node's latest sender. It outlasts the silence of that sender.
    /// </summary>
    private readonly Dictionary<string, long> _runs = [];

    public bool HasHeardAny { get; private set; }

    /// <summary>Records a batch, and returns whether all earlier ones of its node have arrived.
    /// </summary>
    public bool Record(string node, NotificationBatch batch)
    {
        lock (_gate)
        {
            var hasHeardEachRun = _senders.ContainsKey(batch.Sender) || RecordRun(node, batch.Run);
            var known = _senders.GetValueOrDefault(batch.Sender);
            var count = Math.Max(known.Count, batch.Before + batch.Notifications.Count);
            _senders[batch.Sender] =
                new(count, time.GetTimestamp(), known.IsLeaving || batch.IsLeaving);
            HasHeardAny = true;
            return hasHeardEachRun && batch.Before <= known.Count;
        }
    }

    /// <summary>
    /// Forgets the senders that have been silent for a time, and returns whether any of them had
    /// not announced that. Its last notifications may never arrive.
    /// </summary>
    public bool ForgetSilent(TimeSpan silenceMax)
    {
        lock (_gate)
        {
            var silent = _senders
                .Where(sender => time.GetElapsedTime(sender.Value.HeardAt) > silenceMax).ToList();
            silent.ForEach(sender => _senders.Remove(sender.Key));
            return silent.Exists(sender => !sender.Value.IsLeaving);
        }
    }

    /// <summary>Returns false if the node has had a run that was never heard here.</summary>
    private bool RecordRun(string node, long run)
    {
        if (run == 0)
        {
            return true;
        }

        var last = _runs.GetValueOrDefault(node);
        _runs[node] = run;
        return run == last || run == last + 1;
    }

    private readonly record struct Sender(long Count, long HeardAt, bool IsLeaving);
}
