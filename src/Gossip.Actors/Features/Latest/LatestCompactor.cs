using System.Collections.Immutable;
using Gossip.Actors.Features.Latest.Rules;

namespace Gossip.Actors.Features.Latest;

/// <summary>Writes the snapshots of one topic, and lets retention delete what they cover.</summary>
internal sealed class LatestCompactor(
    LatestParts parts, TopicRef topic, LatestReader reader, LatestFollower follower)
{
    /// <summary>How often to wait again for a peer's snapshot, which may never end.</summary>
    private const int WaitsMax = 10;

    private const long SnapshotBytesMax = (long)SnapshotPart.BytesMax * SnapshotPart.CountMax;

    /// <summary>
    /// Every delayed message leaves a deletion, and those of one day could fill the memory while
    /// nothing waits. Schedules that take this share of it keep them for a shorter time.
    /// </summary>
    private const int CrowdedDivisor = 4;

    private static readonly TimeSpan CrowdedKeep = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ComparisonCheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly NodeContext _node = parts.Node;
    private readonly Random _random = RandomSource.NewGenerator();
    private readonly SemaphoreSlim _writing = new(1);
    private ImmutableHashSet<SnapshotPlace> _marked = reader.Release.ReliedOn;
    private long _written;

    /// <summary>That can last, so old deletions then count toward the limit on memory.</summary>
    private volatile bool _isHeldByFork;

    public required LatestOptions Options { get; set; }

    public long SnapshotsWritten => Interlocked.Read(ref _written);

    /// <summary>The size of the old deletions that the next snapshot will omit.</summary>
    public long OmittedBytes { get; private set; }

    /// <summary>Whether this node should write a snapshot, unless another does so first.</summary>
    public bool IsSnapshotDue => FindWait() is not null;

    private ActionTerms OmissionTerms => ActionTerms.Shared(_node.Options.Times.CatchUpTimeout);

    /// <summary>Tells retention which entries are no longer needed.</summary>
    public async Task ReleaseAsync(CancellationToken stop)
    {
        await follower.CatchUpAsync(stop).ConfigureAwait(false);
        VectorClock released;
        ImmutableHashSet<SnapshotPlace> reliedOn;
        lock (reader.Gate)
        {
            reader.Release.Advance(_node.Now.Elapsed);
            released = reader.Release.Released;
            reliedOn = reader.Release.ReliedOn;
            var omitted = reader.State.FindOmitted(ReadHorizon()).ToList();
            OmittedBytes = omitted.Sum(write => (long)write.Bytes);
            reader.Discount(_isHeldByFork ? 0 : omitted.Sum(write => (long)write.MemoryBytes));
        }

        if (!reliedOn.SetEquals(_marked))
        {
            await parts.Storage
                .DoAsync(store => new LatestMarks(store, topic.Id).WriteSnapshotsAsync(reliedOn))
                .ConfigureAwait(false);
            _marked = reliedOn;
        }

        var options = Options;
        parts.Holds.Release(
            topic.Id, released, new(options.Keep ?? TimeSpan.Zero, options.KeepBytes ?? 0));
        parts.Router.Tell(new Signal.CompactionWanted(topic.Id));
    }

    /// <summary>Writes a snapshot if one is due, unless another node does so first.</summary>
    public async Task SnapshotIfDueAsync(CancellationToken stop)
    {
        var partsSeen = -1L;
        for (var waits = 0; FindWait() is { } wait; waits++)
        {
            if (partsSeen == reader.State.PartsSeen || waits == WaitsMax)
            {
                await TrySnapshotAsync(acceptsGap: false, stop).ConfigureAwait(false);
                return;
            }

            partsSeen = reader.State.PartsSeen;
            await Task.Delay(wait, _node.Time, stop).ConfigureAwait(false);
            await follower.CatchUpAsync(stop).ConfigureAwait(false);
        }
    }

    /// <summary>Writes a snapshot. Returns false if a gap prevents that.</summary>
    /// <exception cref="GossipException">latest-full, or an error of a publish.</exception>
    public async Task<bool> TrySnapshotAsync(bool acceptsGap, CancellationToken stop)
    {
        // Concurrent publishes can share an entry, in which only one snapshot may begin.
        await _writing.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            return await TryWriteAsync(acceptsGap, stop).ConfigureAwait(false);
        }
        finally
        {
            _writing.Release();
        }
    }

    private async Task<bool> TryWriteAsync(bool acceptsGap, CancellationToken stop)
    {
        var isHeld = !await MayOmitAsync(stop).ConfigureAwait(false);
        SnapshotContent? draft;
        lock (reader.Gate)
        {
            draft = reader.State.DraftSnapshot(ReadHorizon() with { IsHeld = isHeld }, acceptsGap);
        }

        if (draft is null)
        {
            return false;
        }

        var (bytes, messages) = SnapshotPart.Split(draft, RandomSource.NextNumber());
        ThrowIfTooLarge(bytes);
        foreach (var part in messages)
        {
            await parts.Publisher.PublishAsync(topic.Id, [part], PublishOptions.Default, stop)
                .ConfigureAwait(false);
        }

        if (CompanionTopics.SourceOfSchedules(topic.Name) is not null)
        {
            // Compaction keeps the last entry of a log, which must not have erased messages.
            await parts.Publisher
                .AskAsync(
                    topic.Id,
                    call => new Signal.Publish(topic.Id, call, [new(default)]) { Erases = true },
                    stop)
                .ConfigureAwait(false);
        }

        Interlocked.Increment(ref _written);
        _node.Logger.LatestSnapshotWritten(topic.Name, draft.Writes.Count, bytes);
        await follower.CatchUpAsync(stop).ConfigureAwait(false);
        return true;
    }

    /// <summary>
    /// Returns how long to leave a due snapshot to others, or null if this node should write none.
    /// Even the first in turn waits a little, to notice a snapshot that is arriving.
    /// </summary>
    private TimeSpan? FindWait()
    {
        var mayWrite = parts.Facts.Policies.Of(topic.Id)?.MayWrite ?? topic.Name.IsPublic;
        if (!mayWrite || parts.Conditions.LastReportOf(topic.Id).IsFirstWait)
        {
            return null;
        }

        var unit = _node.Options.Retention.SweepInterval;
        var isHeld = OmittedBytes > 0 && !JudgeOmission(preparesLater: true).Allows(OmissionTerms);
        lock (reader.Gate)
        {
            var state = reader.State;
            var turn = state.SnapshotTurnOf(_node.Self.Did);
            return !state.IsSnapshotDue(ReadHorizon() with { IsHeld = isHeld }) ? null
                : state.UsesWithdrawn ? TimeSpan.Zero
                : turn == 0 ? unit * 0.1
                : unit * (turn + _random.NextDouble());
        }
    }

    /// <summary>
    /// Applies all new entries, and returns whether a snapshot may leave out old deletions and
    /// expired values. A comparison that is under way is waited for, because it is brief.
    /// </summary>
    private async Task<bool> MayOmitAsync(CancellationToken stop)
    {
        while (true)
        {
            await follower.CatchUpAsync(stop).ConfigureAwait(false);
            lock (reader.Gate)
            {
                if (!reader.State.FindOmitted(ReadHorizon()).Any())
                {
                    return false;
                }
            }

            if (!await parts.Gates.PrepareAsync(topic.Id, stop).ConfigureAwait(false))
            {
                return false;
            }

            var verdict = JudgeOmission(preparesLater: false);
            if (verdict.Hold != ActionHold.Comparing)
            {
                await follower.CatchUpAsync(stop).ConfigureAwait(false);
                return verdict.Allows(OmissionTerms);
            }

            await Task.Delay(ComparisonCheckInterval, _node.Time, stop).ConfigureAwait(false);
        }
    }

    private ActionVerdict JudgeOmission(bool preparesLater)
    {
        var steps = $"the removal of old values from topic '{topic.Name}'";
        var verdict = parts.Gates.Judge(topic.Id, steps, preparesLater);
        _isHeldByFork = verdict.Hold == ActionHold.Withdrawn;
        return verdict;
    }

    private DeletionHorizon ReadHorizon()
    {
        var keep = Options.KeepDeletions ?? _node.Options.Retention.KeepDeletions;
        var isCrowded = CompanionTopics.SourceOfSchedules(topic.Name) is not null
            && reader.Table.MemoryBytes > parts.Memory.Limit / CrowdedDivisor;
        return new(_node.Clock.Judge(), isCrowded && keep > CrowdedKeep ? CrowdedKeep : keep);
    }

    private void ThrowIfTooLarge(long bytes)
    {
        if (bytes > SnapshotBytesMax)
        {
            throw new GossipException(
                "latest-full",
                $"A snapshot of '{topic.Name}' would have {bytes} bytes, but the limit is "
                + $"{SnapshotBytesMax}. Delete keys, or move them to another topic.");
        }
    }
}
