using System.Collections.Concurrent;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Runs one latest-value topic on this node, and reports its condition.</summary>
internal sealed class LatestTopic : IAsyncDisposable
{
    /// <summary>Watchers learn of an expiry within this time. Reads check it themselves.</summary>
    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromSeconds(1);

    private readonly LatestParts _parts;
    private readonly LatestReader _reader;
    private readonly CancellationTokenSource _closing;
    private readonly CancellationToken _closed;
    private readonly ConcurrentDictionary<string, string> _faults = new();
    private readonly Task _running;
    private string? _loggedProblem;
    private long _loggedMalformed;

    public LatestTopic(
        LatestParts parts, TopicRef topic, LatestOptions options, SnapshotPlace[] reliedOn)
    {
        var node = parts.Node;
        var release = new CoverRelease(node.Options.Retention.Grace, reliedOn);
        Topic = topic;
        _parts = parts;
        _closing = CancellationTokenSource.CreateLinkedTokenSource(node.Stopping);
        _closed = _closing.Token;
        _reader = new(parts.Storage.Store, topic.Id, release, () => node.Now.Elapsed);
        Follower = new(parts, topic.Id, _reader, _closed);
        Compactor = new(parts, topic, _reader, Follower) { Options = options };
        View = new(node, _reader, Follower, _closed);
        Stamper = new(topic.Name, _reader, Compactor, node.Time);

        // The caller may be a handler, whose trace and message ids must not stay alive.
        using (ExecutionContext.SuppressFlow())
        {
            _running = Task.Run(RunAsync, CancellationToken.None);
        }
    }

    public TopicRef Topic { get; }

    public LatestFollower Follower { get; }

    public LatestCompactor Compactor { get; }

    public LatestView View { get; }

    public LatestStamper Stamper { get; }

    private string GapText =>
        $"Latest-value topic '{Topic.Name}' is incomplete: this node lacks entries that no "
        + "snapshot covers, so values may be missing or old, and it writes no snapshots. Connect a "
        + "node that has them. If all copies are destroyed, write a snapshot that accepts the gap.";

    private string WithdrawnText =>
        $"Latest-value topic '{Topic.Name}' depends on a snapshot that was withdrawn, so its "
        + "values may differ from those of other nodes. If this lasts, force a snapshot on a node "
        + "that may write.";

    public LatestStatus ReadStatus()
    {
        // Gaps are normal while a new node fetches the topic.
        var isFetching = _parts.Conditions.LastReportOf(Topic.Id).IsFirstWait;
        View.Expire();
        lock (_reader.Gate)
        {
            var state = _reader.State;
            var hasGap = state.HasGap;
            return new(Topic.Name.Value)
            {
                Keys = _reader.Table.Values,
                Deletions = _reader.Table.Winners.Count - _reader.Table.Values,
                LiveBytes = _reader.Table.Bytes,
                UncoveredBytes = state.UncoveredBytes,
                Snapshots = state.Counting.Count,
                SnapshotsWritten = Compactor.SnapshotsWritten,
                Malformed = _reader.Malformed,
                IsIncomplete = hasGap,
                Problem = _faults.Values.FirstOrDefault()
                    ?? (hasGap && !isFetching ? GapText
                        : state.UsesWithdrawn ? WithdrawnText
                        : Stamper.Refusal),
            };
        }
    }

    /// <inheritdoc cref="ILatestValues{T}.SnapshotAsync"/>
    public async Task SnapshotAsync(bool acceptGap, CancellationToken cancellationToken)
    {
        if (await Compactor.TrySnapshotAsync(false, cancellationToken).ConfigureAwait(false))
        {
            return;
        }

        if (!acceptGap)
        {
            throw new GossipException("latest-incomplete", GapText);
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
        await _running.ConfigureAwait(false);
        _closing.Dispose();
        _parts.Holds.Forget(Topic.Id);
    }

    private Task RunAsync()
    {
        var pause = _parts.Node.Options.Retention.SweepInterval / 2;
        return Task.WhenAll(
            Follower.RunAsync(),
            RepeatAsync("update its state", pause, () => Compactor.ReleaseAsync(_closed)),
            RepeatAsync("write a snapshot", pause, () => Compactor.SnapshotIfDueAsync(_closed)),
            RepeatAsync("report its state", ExpiryInterval, ExpireAndLogAsync));
    }

    /// <summary>Repeats a job until the topic is closed, and records why it last failed.</summary>
    private async Task RepeatAsync(string job, TimeSpan pause, Func<Task> run)
    {
        while (!_closed.IsCancellationRequested)
        {
            try
            {
                await run().ConfigureAwait(false);
                _faults.TryRemove(job, out _);
            }
            catch (Exception e)
            {
                if (!_closed.IsCancellationRequested && !_parts.Storage.IsStopping)
                {
                    _faults[job] = $"Latest-value topic '{Topic.Name}' cannot {job}. {e.Message}";
                }
            }

            await Task.Delay(pause, _parts.Node.Time, _closed)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task ExpireAndLogAsync()
    {
        var status = ReadStatus();
        if (status.Problem is { } problem && problem != _loggedProblem)
        {
            _parts.Node.Logger.LatestProblem(problem);
        }

        _loggedProblem = status.Problem;

        // Any writer can cause these, so they are logged ever more rarely.
        if (status.Malformed > 2 * _loggedMalformed)
        {
            _loggedMalformed = status.Malformed;
            _parts.Node.Logger.LatestMalformed(Topic.Name, status.Malformed, _reader.LastMalformed);
        }

        return Task.CompletedTask;
    }
}
