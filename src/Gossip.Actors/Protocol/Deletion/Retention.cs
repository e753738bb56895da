namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Limits the age and size of what is stored. On a timer it measures each topic and tells its
/// replica to raise the floors of what is too old or too much, by the topic's policy and this
/// node's own quota. A topic whose holders fill a quota refuses publishes, and one of which
/// entities need more than the quota is not replicated any more.
/// </summary>
internal sealed class Retention(GossipOptions options) : IStateMachine
{
    /// <summary>Time until the next sweep, while there is more to forget.</summary>
    private static readonly TimeSpan Rush = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<TopicId, TopicRetention> _shelves = [];
    private readonly SortedSet<TopicId> _surveying = [];
    private readonly SortedSet<TopicId> _reading = [];
    private readonly HashSet<TopicId> _boundedByOthers = [];
    private readonly ClockCheck _clock = new(options.Retention.ClockGrace);
    private readonly MemoryShares _memory = new(options.Retention.MemoryBytesMax);
    private readonly HoldReview _holds = new(options.Retention);
    private string? _leap;

    /// <summary>The entries that the running sweep has selected for each kind of quota.</summary>
    private (long OfTopics, long OfNode) _overQuota;

    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Started:
                Follow(now, outbox);
                outbox.After(options.Retention.SweepInterval, new Signal.SweepDue());
                break;
            case Signal.TopicCarried { Name.IsInMemory: true } or Signal.MemoryUsed:
                _memory.Handle(signal, outbox);
                break;
            case Signal.TopicCarried { IsLeft: true } left:
                if (_shelves.Remove(left.Topic, out var gone) && IsLookedAt(gone))
                {
                    Show(outbox);
                }

                _boundedByOthers.Remove(left.Topic);
                break;
            case Signal.SharedLimitsChecked(var topic, var isBounded):
                _ = isBounded ? _boundedByOthers.Add(topic) : _boundedByOthers.Remove(topic);
                break;
            case Signal.TopicCarried(var topic, var name) carried:
                if (_shelves.TryAdd(topic, new(options.Retention, new(topic, name), now))
                    && IsLookedAt(_shelves[topic]))
                {
                    // At once, to tell what an earlier process left from what arrives from now on.
                    outbox.Add(_shelves[topic].MeasureRequest);
                }

                _shelves[topic].Unsent?.Custodians = carried.Custodians;
                _shelves[topic].Follow(carried);
                break;
            case Signal.HeldByPeers(var topic, var heads):
                ShelfOf(topic)?.Unconfirmed.RecordReport(heads);
                break;
            case Signal.HeldByCustodian(var topic, var heads):
                ShelfOf(topic)?.Unsent?.RecordReport(heads);
                break;
            case Signal.RetentionTermsChanged(var topic, var keep, var bytes):
                ShelfOf(topic)?.Follow(keep, bytes);
                break;
            case Signal.CompactionWanted(var topic):
                ShelfOf(topic)?.IsCompacted = true;
                break;
            case Signal.SweepDue:
                Follow(now, outbox);
                ExpireKeys(now, outbox);
                Survey(now, outbox);
                break;
            case Signal.ClockFollowed(var leap):
                _clock.Follow();
                Note(leap, outbox);
                break;
            case Signal.StorageMeasured(var topic, _) measured when _reading.Count == 0:
                ShelfOf(topic)?.Fill(measured, _clock.At(now));
                if (_surveying.Remove(topic) && _surveying.Count == 0)
                {
                    ContinueSweep(now, outbox);
                }

                break;
            case Signal.DatesRead(var topic, var pages):
                ShelfOf(topic)?.AddPages(pages);
                if (_reading.Remove(topic) && _reading.Count == 0)
                {
                    ContinueSweep(now, outbox);
                }

                break;
            case Signal.StorageMeasured or Signal.ResendState or Signal.Stopping:
                break;
            default:
                throw Invariant.Unexpected(this, signal);
        }
    }

    private TopicRetention? ShelfOf(TopicId topic) => _shelves.GetValueOrDefault(topic);

    private void ExpireKeys(ClockReading now, Outbox outbox)
    {
        if (options.Retention.KeepKeys > TimeSpan.Zero && _clock.IsBelieved)
        {
            outbox.Add(new Effect.ExpirePublishKeys(
                now.UnixMilliseconds - (long)options.Retention.KeepKeys.TotalMilliseconds));
        }
    }

    private void Survey(ClockReading now, Outbox outbox)
    {
        _surveying.UnionWith(
            _shelves.Where(s => IsLookedAt(s.Value)).Select(s => s.Key));
        var findsExpired = options.Retention.DeleteExpired && _clock.IsBelieved;
        foreach (var topic in _surveying)
        {
            outbox.Add(_shelves[topic].MeasureRequest with { FindsExpired = findsExpired });
        }

        if (_surveying.Count == 0 && !_holds.Lasting.IsEmpty)
        {
            // The last limit was lifted, which ends the reports.
            FinishSweep(now, outbox);
        }
        else if (_surveying.Count == 0)
        {
            outbox.After(options.Retention.SweepInterval, new Signal.SweepDue());
        }
    }

    /// <summary>
    /// Applies the limits of each topic, then the limit of the node. A limit waits for those before
    /// it, because they may free enough.
    /// </summary>
    private void ContinueSweep(ClockReading now, Outbox outbox)
    {
        foreach (var retention in _shelves.Values)
        {
            retention.Expire();
            foreach (var limit in retention.Limits.TakeWhile(_ => !retention.NeedsPages))
            {
                _overQuota.OfTopics += QuotaSelection.Select(retention, limit);
            }
        }

        if (!_shelves.Values.Any(retention => retention.NeedsPages || retention.HasMore))
        {
            _overQuota.OfNode +=
                QuotaSelection.SelectShared(_shelves.Values, options.Retention.BytesMax);
        }

        foreach (var (topic, retention) in _shelves.Where(shelf => shelf.Value.NeedsPages))
        {
            _reading.Add(topic);
            outbox.Add(retention.PageRequest);
        }

        if (_reading.Count == 0)
        {
            FinishSweep(now, outbox);
        }
    }

    private void FinishSweep(ClockReading now, Outbox outbox)
    {
        Invariant.Holds(
            _surveying.Count + _reading.Count == 0, "a sweep ended before the store had answered");
        Tell(LimitKind.StoredBytesPerTopic, _overQuota.OfTopics, outbox);
        Tell(LimitKind.StoredBytes, _overQuota.OfNode, outbox);
        _overQuota = default;
        _holds.Update(_shelves.Values, now.Elapsed);
        Show(outbox);
        var full = _holds.Lasting.Where(each => each.RefusesPublishes).ToLookup(each => each.Topic);
        var held = _shelves.Values.Sum(s => s.HeldBytes);
        var hasMore = _shelves.Values.Any(s => s.HasMore);
        foreach (var retention in _shelves.Values)
        {
            retention.CheckQuota(held, full.Contains(retention.Topic), outbox);
            retention.CheckLastMessage(outbox);
            var hasTurn = retention.HasMore || retention.HasTurn;
            if (retention.FinishSelection() is { Floors.IsEmpty: false } trim
                && (hasTurn || trim.Steps.Length > 1))
            {
                outbox.Tell(trim);
            }
        }

        outbox.After(hasMore ? Rush : options.Retention.SweepInterval, new Signal.SweepDue());
    }

    private void Show(Outbox outbox)
    {
        var most = _shelves.Values.Where(s => !s.HasHigherQuota).MaxBy(s => s.Bytes);
        var undeletable = _shelves.Values.Sum(s => s.BytesBeyondNodeQuota);
        QuotaOverrun?[] overruns =
        [
            .. _shelves.Values.Select(s => s.Overrun),
            QuotaOverrun.Of(null, undeletable, options.Retention.BytesMax),
        ];
        outbox.Add(new Effect.Show(new StatusView.Stored(
            _shelves.Values.Sum(s => s.Bytes), most?.Topic.Name ?? default, most?.Bytes ?? 0)
        {
            Suspended = _clock.IsBelieved ? null : _leap,
            Overruns = [.. overruns.OfType<QuotaOverrun>()],
            Held = _holds.Lasting.RemoveAll(held => !_shelves.ContainsKey(held.Topic.Id)),
        }));
    }

    private void Follow(ClockReading now, Outbox outbox)
    {
        if (_clock.Read(now) is { } reading)
        {
            outbox.Add(reading);
        }
    }

    private void Note(TimeSpan leap, Outbox outbox)
    {
        if (leap.Duration() > options.Retention.ClockGrace)
        {
            _leap =
                $"the node's time moved by {leap.TotalDays:0.0} days, which is more than "
                + "clock-grace. Entries keep their previous age, and the clock is checked again in "
                + "a minute.";
            outbox.Add(new Effect.RaiseEvent(new NodeEvent.ForgettingSuspended(_leap)));
        }
    }

    private static void Tell(LimitKind limit, long entries, Outbox outbox)
    {
        if (entries > 0)
        {
            outbox.Add(
                new Effect.RecordLimitReached(limit, entries,
                    $"retention deleted {entries} {(entries == 1 ? "entry" : "entries")}"));
        }
    }

    private bool IsLookedAt(TopicRetention retention) =>
        retention.IsBounded || IsBounded || _boundedByOthers.Contains(retention.Topic.Id);

    private bool IsBounded => options.Retention.BytesMax > 0;
}
