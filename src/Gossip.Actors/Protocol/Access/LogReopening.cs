namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Raises the end of logs whose revocation has become void. The withdrawn entries are still in the
/// store, and no peer may serve them, so they are read back from there before the end moves.
/// </summary>
internal sealed class LogReopening(TopicState topic, EntryIngest ingest, ForkDetector forks)
{
    /// <summary>Headers that are read at once; only their ids stay in memory.</summary>
    public const int PageMax = 1024;

    private readonly Dictionary<LogId, Reading> _readings = [];
    private bool _isDue = true;

    /// <summary>Called when the permissions have changed.</summary>
    public void Review() => _isDue = true;

    /// <summary>Begins to read the logs whose end has risen.</summary>
    public void Continue()
    {
        if (!_isDue)
        {
            return;
        }

        _isDue = false;
        foreach (var state in topic.Logs.NotPacked.Where(HasRisen))
        {
            if (_readings.TryAdd(state.Log, new(state.End)))
            {
                // The entry before the end is read too: the next one must continue it.
                Read(state.Log, Math.Max(1, state.End - 1));
            }
        }
    }

    /// <summary>Takes a page of stored headers. After the last one the log is reopened.</summary>
    public void Take(Signal.HeadersLookedUp found, Outbox outbox)
    {
        var (state, reading) = (topic.Logs[found.Log], _readings[found.Log]);
        if (state.End != reading.From || !HasRisen(state))
        {
            Retry(state.Log);
            return;
        }

        foreach (var signed in found.Headers)
        {
            var header = signed.Header;
            reading.Stored.Add(new(header.Dot, signed.Id, header.Prev));
            if (header.Seq <= reading.From)
            {
                reading.Seam.Add(signed);
            }
        }

        if (found.Headers is [.., { Header.Seq: < Dot.SeqMax and var last }])
        {
            Read(state.Log, last + 1);
        }
        else
        {
            _readings.Remove(state.Log);
            Reopen(state, reading, outbox);
        }
    }

    /// <summary>A log that is not admitted waits: its invitation may be read back later.</summary>
    private bool HasRisen(LogState state) => state.PolicyEnd < long.MaxValue
        && topic.Permissions.RulingOn(state.Log) is var permission
        && permission.PermissionState == PermissionState.Admitted
        && permission.End > state.PolicyEnd;

    private void Read(LogId log, long first)
    {
        var reason = new LookupReason.OfReopening();
        if (!topic.Lookups.TryAdd(new(topic.Id, log, new(first, Dot.SeqMax), reason)))
        {
            Retry(log);
        }
    }

    private void Retry(LogId log)
    {
        _readings.Remove(log);
        _isDue = true;
    }

    private void Reopen(LogState state, Reading reading, Outbox outbox)
    {
        var stored = reading.Stored.Where(entry => entry.Dot.Seq >= reading.From).ToList();
        topic.Reopen(state, topic.Permissions.RulingOn(state.Log).End, stored);
        if (reading.Seam is [var before, var first]
            && new ClosureProof(before, first) is { Slot: not null } proof)
        {
            forks.Examine(proof, outbox);
        }

        // Policy entries that arrived past the end were kept without a slot.
        var ids = stored.Select(entry => entry.Id).ToHashSet();
        ingest.Readmit(
            [.. topic.Policy.Of(state.Log, _ => true).Where(entry => !ids.Contains(entry.Id)
                && entry.Header.Seq >= reading.From && entry.Header.Seq < state.End)],
            outbox);
    }

    /// <summary>What has been read of a log that ends at <paramref name="From"/>.</summary>
    private sealed record Reading(long From)
    {
        public List<OutOfOrderEntry> Stored { get; } = [];

        /// <summary>The headers on both sides of the end, which were never compared.</summary>
        public List<SignedHeader> Seam { get; } = [];
    }
}
