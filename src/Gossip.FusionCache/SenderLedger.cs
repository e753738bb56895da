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

    /// <summary>Whether a sender was forgotten for its silence, and none has been heard since.
    /// </summary>
    private bool _hasLostContact;

    /// <summary>Whether a sender that is unknown may have been known before.</summary>
    public bool HasForgottenAny { get; private set; }

    /// <summary>Whether a sender may still run, because it has not announced its end.</summary>
    public bool HasRunning
    {
        get
        {
            lock (_gate)
            {
                return _hasLostContact || _senders.Values.Any(sender => !sender.IsLeaving);
            }
        }
    }

    public bool Knows(string sender)
    {
        lock (_gate)
        {
            return _senders.ContainsKey(sender);
        }
    }

    /// <summary>Continues from what another instance knows of a sender.</summary>
    public void Adopt(SenderSummary sender)
    {
        var silence = TimeSpan.FromTicks(sender.Silence).TotalSeconds * time.TimestampFrequency;
        var heardAt = time.GetTimestamp() - (long)silence;
        lock (_gate)
        {
            _senders[sender.Id] =
                new(sender.Node, sender.Run, sender.Count, sender.Count, heardAt, sender.IsLeaving);
            if (sender.Run > _runs.GetValueOrDefault(sender.Node))
            {
                _runs[sender.Node] = sender.Run;
            }
        }
    }

    /// <summary>Returns the notifications of a batch that no welcome has covered.</summary>
    public IEnumerable<Notification> SkipAdopted(NotificationBatch batch)
    {
        lock (_gate)
        {
            var adopted = _senders.GetValueOrDefault(batch.Sender).Adopted;
            return batch.Notifications.Where((_, index) => batch.Before + index >= adopted);
        }
    }

    /// <summary>Lists the senders for a welcome, without their changes.</summary>
    public List<SenderSummary> Summarize()
    {
        lock (_gate)
        {
            return [.. _senders.Select(each => Summarize(each.Key, each.Value))];
        }
    }

    /// <summary>Records a batch, and returns whether all earlier ones of its node have arrived.
    /// </summary>
    public bool Record(string node, NotificationBatch batch)
    {
        lock (_gate)
        {
            _hasLostContact = false;
            var hasHeardEachRun = _senders.ContainsKey(batch.Sender) || RecordRun(node, batch.Run);
            var known = _senders.GetValueOrDefault(batch.Sender);
            var count = Math.Max(known.Count, batch.Before + batch.Notifications.Count);
            var isLeaving = known.IsLeaving || batch.IsLeaving;
            _senders[batch.Sender] =
                new(node, batch.Run, count, known.Adopted, time.GetTimestamp(), isLeaving);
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
            HasForgottenAny |= silent.Count > 0;
            var isAnyLost = silent.Exists(sender => !sender.Value.IsLeaving);
            _hasLostContact |= isAnyLost;
            return isAnyLost;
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

    private SenderSummary Summarize(string id, Sender sender) => new(
        id, sender.Node, sender.Run, sender.Count, sender.IsLeaving,
        time.GetElapsedTime(sender.HeardAt).Ticks, []);

    private readonly record struct Sender(
        string Node, long Run, long Count, long Adopted, long HeardAt, bool IsLeaving);
}
