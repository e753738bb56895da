using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Event;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// Performs what the <see cref="CheckpointCatalog"/> of each topic asks for. It runs on every
/// node, because an owner or a successor need not run any entity class.
/// </summary>
internal sealed class CheckpointKeeper(GossipNode node)
{
    private readonly ConcurrentDictionary<TopicName, KeptTopic> _topics = new();
    private readonly ConcurrentDictionary<TopicName, bool> _retried = new();
    private readonly ConcurrentDictionary<(TopicName, string), bool> _reportedHolds = new();

    /// <summary>Looks at all topics with an owner at each sweep.</summary>
    public Job Job => new Job(
        "checkpoints", "The node cannot acknowledge or copy checkpoints", KeepAllAsync)
    {
        FirstDelay = node.Options.Retention.SweepInterval,
        Interval = node.Options.Retention.SweepInterval,
    };

    /// <summary>Forgets what was read of a topic that the node has left.</summary>
    public void Forget(TopicName topic) => _topics.TryRemove(topic, out _);

    public Task<ImmutableArray<CheckpointStatus>> StatusAsync(
        TopicName topic, CancellationToken stop) =>
        UseAsync(topic, (catalog, view) => catalog.StatusAsync(view, stop), stop);

    public Task<ImmutableArray<CheckpointStatus>> AcceptAsync(
        TopicName topic, Did? from, CancellationToken stop) =>
        UseAsync<ImmutableArray<CheckpointStatus>>(topic, async (catalog, view) =>
        {
            ThrowUnlessTrusted(topic, view);
            var accepted = await catalog.ToAcceptAsync(view, from, stop).ConfigureAwait(false);
            if (accepted.Length > 0)
            {
                await GrantAsync(topic, view, stop).ConfigureAwait(false);
            }

            await CopyAsync(topic, catalog, accepted, stop).ConfigureAwait(false);
            return
            [
                .. accepted.Select(one => CheckpointCatalog.StatusOf(one, CheckpointState.Current)),
            ];
        }, stop);

    public Task<CheckpointStatus> SkipMissingAsync(
        TopicName topic, string type, CancellationToken stop) =>
        UseAsync<CheckpointStatus>(topic, async (catalog, view) =>
        {
            ThrowUnlessTrusted(topic, view);
            TopicActorNames.Check(type);
            await GrantAsync(topic, view, stop).ConfigureAwait(false);
            var now = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
            Checkpoint? manifest = null;
            await foreach (var page in
                catalog.SkipMissingAsync(view, type, now, stop).ConfigureAwait(false))
            {
                manifest ??= CheckpointPayload.Of(page[0])!.ReadManifest();
                await node.EntityTopicOf(topic).RepublishAsync(page, stop).ConfigureAwait(false);
            }

            return new(type, manifest!.Id, node.Did, manifest.Parts, CheckpointState.Current);
        }, stop);

    /// <summary>Warns once of each hold that nothing here will release.</summary>
    private void ReportHolds(TopicName topic)
    {
        foreach (var hold in node.EntityTopicOf(topic).HoldsWithoutClass
            .Where(hold => _reportedHolds.TryAdd((topic, hold), true)))
        {
            node.System.Log.Warning(
                "Retention removes nothing from '{0}', because it has events of an entity "
                + "class that does not run on this node. Run the class. If it is not used, "
                + "remove the subscription '{1}' with gossip subscription remove.",
                topic, hold);
        }
    }

    private void ThrowUnlessTrusted(TopicName topic, CheckpointView view)
    {
        if (view.Standing.Policy is not { } policy
            || !(policy.MayCheckpoint || node.Did.Equals(policy.Owner)))
        {
            throw new GossipException(
                topic.IsPublic ? "topic-public" : "policy-refused",
                "Only the owner or the checkpointer of a topic can accept a checkpoint.");
        }
    }

    /// <summary>An owner by succession has no log in which checkpoints count.</summary>
    private Task GrantAsync(TopicName topic, CheckpointView view, CancellationToken stop) =>
        view.Standing.Policy is { MayCheckpoint: true }
            ? Task.CompletedTask
            : node.Policies.InviteAsync(topic, node.Did, new() { Checkpoints = true }, stop);

    /// <summary>A topic that fails gets a job of its own, so that it holds up no other.</summary>
    private async Task KeepAllAsync(CancellationToken stop)
    {
        foreach (var topic in node.OwnedTopics.Where(topic => !_retried.ContainsKey(topic)))
        {
            stop.ThrowIfCancellationRequested();
            try
            {
                await KeepAsync(topic, stop).ConfigureAwait(false);
            }
            catch (Exception e) when (!stop.IsCancellationRequested && !node.Jobs.IsNodeStopping)
            {
                Retry(topic, e);
            }
        }
    }

    private void Retry(TopicName topic, Exception failure)
    {
        _retried[topic] = true;
        node.Jobs.Start(new(
            "checkpoints",
            $"The node cannot acknowledge or copy the checkpoints of '{topic}'",
            stop => KeepAsync(topic, stop))
        {
            Topic = topic.Value,
            FirstFailure = failure,
            EndsOn = e => e is GossipException { Code: GossipErrorCodes.TopicUnknown },
            Finish = Job.Step(() => _retried.TryRemove(topic, out _)),
        });
    }

    private async Task KeepAsync(TopicName topic, CancellationToken stop)
    {
        ReportHolds(topic);

        // A node that was rolled back would fork its policy log if it signed before it has compared
        // the topic with a peer.
        if (node.EntityTopicOf(topic).PositionIfCompared is not null)
        {
            await UseAsync(topic, (catalog, view) => KeepAsync(topic, catalog, view, stop), stop)
                .ConfigureAwait(false);
        }
    }

    private async Task<bool> KeepAsync(
        TopicName topic, CheckpointCatalog catalog, CheckpointView view, CancellationToken stop)
    {
        var (acknowledge, copies) =
            await catalog.DutiesAsync(view, node.Did, stop).ConfigureAwait(false);
        if (acknowledge is not null)
        {
            await node.EntityTopicOf(topic).GovernAsync(acknowledge, stop).ConfigureAwait(false);
        }

        await CopyAsync(topic, catalog, copies, stop).ConfigureAwait(false);
        return true;
    }

    private async Task CopyAsync(
        TopicName topic, CheckpointCatalog catalog, StoredCheckpoint[] checkpoints,
        CancellationToken stop)
    {
        foreach (var checkpoint in checkpoints)
        {
            await foreach (var page in catalog.ReadAsync(checkpoint, stop).ConfigureAwait(false))
            {
                await node.EntityTopicOf(topic).RepublishAsync(page, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task<T> UseAsync<T>(
        TopicName topic, Func<CheckpointCatalog, CheckpointView, Task<T>> use,
        CancellationToken stop)
    {
        var log = node.EntityTopicOf(topic); // Refuses an unknown topic.
        var kept = _topics.GetOrAdd(topic, _ => new(new(log.Store), new(1, 1)));
        await kept.Turn.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            return await log.AskStoreAsync(() => use(kept.Catalog, log.CheckpointView))
                .ConfigureAwait(false);
        }
        finally
        {
            kept.Turn.Release();
        }
    }

    /// <summary>The catalog of one topic, which one caller uses at a time.</summary>
    private sealed record KeptTopic(CheckpointCatalog Catalog, SemaphoreSlim Turn);
}
