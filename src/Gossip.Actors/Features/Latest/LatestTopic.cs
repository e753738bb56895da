using Gossip.Actors.Features.Latest.Rules;

namespace Gossip.Actors.Features.Latest;

/// <summary>Runs one latest-value topic on this node, and reports its condition.</summary>
internal sealed class LatestTopic : IAsyncDisposable
{
    /// <summary>
    /// A peer's snapshot is delivered after the entries around the gap that it covers. It gets the
    /// time after which missing messages are reported.
    /// </summary>
    private static readonly TimeSpan GapPatience = TopicFitness.BehindAfter;

    private readonly LatestParts _parts;
    private readonly LatestReader _reader;
    private readonly UndatedValues _undated;
    private readonly CancellationTokenSource _closing;
    private readonly RunningJob _upkeep;
    private volatile RunningJob? _snapshot;
    private Task _compactionDue = Task.CompletedTask;
    private TimeSpan? _gapSince;
    private bool _isGapReported;
    private long _loggedMalformed;

    public LatestTopic(
        LatestParts parts, TopicRef topic, LatestOptions options, SnapshotPlace[] reliedOn,
        bool isUnchecked)
    {
        var node = parts.Node;
        var release = new CoverRelease(node.Options.Retention.Grace, reliedOn);
        Topic = topic;
        _parts = parts;
        _closing = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping);
        var share = new LatestMemory.Share(parts.Memory);
        _reader = new(parts.Storage.Store, topic.Id, release, () => node.Now.Elapsed, share);
        Follower = new(parts, topic.Id, _reader, _closing.Token);
        Check = new(parts, topic, Follower, isUnchecked);
        _reader.EntryRead += Check.Note;
        Compactor = new(parts, topic, _reader, Follower) { Options = options };
        View = new(node, _reader, Follower, _closing.Token);
        _undated = new(parts, topic, _reader);
        Stamper = new(parts, topic, _reader);
        Limit = new(topic.Name, _reader, Compactor, share);
        var upkeep = Describe("update its state", UpdateAsync) with
        {
            NextChange = () => Task.WhenAny(parts.Watermarks.NextMove(topic.Id), _compactionDue),
            ServesViewers = true,
        };
        _upkeep = parts.Jobs.Start(upkeep, _closing.Token);
    }

    public TopicRef Topic { get; }

    public LatestFollower Follower { get; }

    public LatestCheck Check { get; }

    public LatestCompactor Compactor { get; }

    public LatestView View { get; }

    public LatestStamper Stamper { get; }

    public LatestLimit Limit { get; }

    private NodeProblem Gap => new(
        NodeProblemCodes.LatestIncomplete,
        $"Latest-value topic '{Topic.Name}' is incomplete: this node lacks entries that no "
        + "snapshot covers, so values may be missing or old, and it writes no snapshots.",
        "Connect a node that has them. If all copies are destroyed, write a snapshot that accepts "
        + "the gap.");

    private NodeProblem Withdrawn => new(
        NodeProblemCodes.LatestWithdrawn,
        $"Latest-value topic '{Topic.Name}' depends on a snapshot that was withdrawn, so its "
        + "values may differ from those of other nodes.",
        "If this lasts, force a snapshot on a node that may write.");

    public LatestStatus ReadStatus()
    {
        View.Expire();
        var problem = _upkeep.Problem ?? _snapshot?.Problem ?? FindProblems().FirstOrDefault();
        lock (_reader.Gate)
        {
            var state = _reader.State;
            return new(Topic.Name.Value)
            {
                Keys = _reader.Table.Values,
                Deletions = _reader.Table.Winners.Count - _reader.Table.Values,
                LiveBytes = _reader.Table.Bytes,
                MemoryBytes = _reader.Table.MemoryBytes,
                UncoveredBytes = state.UncoveredBytes,
                Snapshots = state.Counting.Count,
                SnapshotsWritten = Compactor.SnapshotsWritten,
                Malformed = _reader.Malformed,
                IsIncomplete = state.HasGap,
                Problem = problem?.ToString(),
            };
        }
    }

    /// <summary>Lists the problems of the values. The jobs report their own.</summary>
    public IEnumerable<NodeProblem> FindProblems()
    {
        var gap = HasLastingGap() ? Gap : null;
        lock (_reader.Gate)
        {
            NodeProblem?[] found =
                [Check.Problem, gap, _reader.State.UsesWithdrawn ? Withdrawn : null, Limit.Refusal];
            return found.OfType<NodeProblem>().Select(
                problem => problem with { Topic = Topic.Name.Value, Area = ProblemArea.Topic });
        }
    }

    /// <summary>Any writer can cause malformed writes, so they are logged ever more rarely.
    /// </summary>
    public void LogMalformed()
    {
        var count = _reader.Malformed;
        if (count > 2 * _loggedMalformed)
        {
            _loggedMalformed = count;
            _parts.Node.Logger.LatestMalformed(Topic.Name, count, _reader.LastMalformed);
        }
    }

    /// <inheritdoc cref="ILatestValues{T}.SnapshotAsync"/>
    public async Task SnapshotAsync(bool acceptGap, CancellationToken cancellationToken)
    {
        await Check.ThrowIfRefusedAsync(waits: true, cancellationToken).ConfigureAwait(false);
        if (await Compactor.TrySnapshotAsync(false, cancellationToken).ConfigureAwait(false))
        {
            return;
        }

        if (!acceptGap)
        {
            throw new GossipException("latest-incomplete", $"{Gap}");
        }

        if (_parts.Conditions.Check(Topic.Id) is { IsFirstWait: true } or { IsReceiving: true })
        {
            throw new GossipException(
                "not-caught-up",
                $"This node is still fetching '{Topic.Name}', which may close the gap. Try again "
                + "when it has caught up.");
        }

        await Compactor.TrySnapshotAsync(true, cancellationToken).ConfigureAwait(false);
        _parts.Node.Logger.LatestGapAccepted(Topic.Name);
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _upkeep.Ended.ConfigureAwait(false);
        await (_snapshot?.Ended ?? Task.CompletedTask).ConfigureAwait(false);
        _closing.Dispose();
        _reader.Close();
        _parts.Holds.Forget(Topic.Id);
    }

    /// <summary>
    /// A node can have thousands of these topics, so an idle one has only one job. A snapshot gets
    /// another, because it first waits for other nodes to write theirs.
    /// </summary>
    private async Task UpdateAsync(CancellationToken stop)
    {
        await Follower.ApplyNewAsync(stop).ConfigureAwait(false);
        await Check.UpdateAsync(stop).ConfigureAwait(false);
        await _undated.CorrectAsync(stop).ConfigureAwait(false);
        if (!_compactionDue.IsCompleted)
        {
            return;
        }

        if (!Check.Objects)
        {
            await Compactor.ReleaseAsync(stop).ConfigureAwait(false);
            if (_snapshot is null or { Ended.IsCompleted: true } && Compactor.IsSnapshotDue)
            {
                var snapshot = Describe("write a snapshot", Compactor.SnapshotIfDueAsync);
                _snapshot = _parts.Jobs.Start(snapshot with { Owner = "snapshot" }, _closing.Token);
            }
        }

        var node = _parts.Node;
        _compactionDue = Task.Delay(node.Options.Retention.SweepInterval / 2, node.Time, stop);
    }

    private Job Describe(string action, Func<CancellationToken, Task> run) =>
        new Job("latest-values", $"Latest-value topic '{Topic.Name}' cannot {action}", run)
        {
            Topic = Topic.Name.Value,
            Area = ProblemArea.Topic,
            IsExpected = _ => _parts.Topics.IsStopped(Topic.Id),
        };

    /// <summary>
    /// A gap is normal while the node fetches or applies entries, for example after a restart. Once
    /// it has been reported, it stays a problem until it closes.
    /// </summary>
    private bool HasLastingGap()
    {
        lock (_reader.Gate)
        {
            if (!_reader.State.HasGap)
            {
                (_gapSince, _isGapReported) = (null, false);
                return false;
            }
        }

        var report = _parts.Conditions.Check(Topic.Id);
        var isFetching = report.IsFirstWait || report.IsReceiving
            || report.Cause is FitnessCause.GapRemains or FitnessCause.Blocked;
        var isAlone = _parts.Facts.ComparisonsOf(Topic.Id).IsEmpty;
        var now = _parts.Node.Now.Elapsed;
        lock (_reader.Gate)
        {
            _gapSince = isFetching ? null : _gapSince ?? now;
            var hasWaited = !isFetching && (isAlone || now - _gapSince >= GapPatience);
            _isGapReported |= hasWaited && Follower.IsCurrent;
            return _isGapReported && _reader.State.HasGap;
        }
    }
}
