using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>Writes, counts and lists the dead letters of consumer groups.</summary>
internal sealed class GroupDeadLetters(
    NodeContext node, NodeJobs jobs, StoreAccess storage, CarriedTopics topics,
    TopicAdministration administration, Publisher publisher, GroupTopicReader reader,
    DeliveryWatermarks watermarks, GroupCatchUp catchUp)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, (DeadLetterIndex Index, RunningJob Job)> _indexes = [];
    private Task _lastWrite = Task.CompletedTask;

    public TopicRef TopicOf(GroupId group) => topics.DeadLetterTopicOf(group);

    public DeadLetterOriginals OriginalsOf(GroupId group, WorkerHoldings workers) =>
        new(group, storage, topics, reader, watermarks, publisher, catchUp, workers);

    /// <summary>Starts to replicate the dead letters of a group, and to count them.</summary>
    /// <remarks>A failure is not reported here, because every use of the topic joins it.</remarks>
    public async Task TryJoinAsync(GroupId group) => await Task.Run(() => JoinAsync(group))
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Returns the index of a group, and starts it if none follows the topic.</summary>
    public DeadLetterIndex Follow(GroupId group, MessageFrontier closed)
    {
        lock (_gate)
        {
            if (!_indexes.TryGetValue(group, out var known) || known.Job.Ended.IsCompleted)
            {
                var index = new DeadLetterIndex(TopicOf(group).Id, closed, reader, watermarks);
                _indexes[group] = known = (index, StartFollowing(group, index));
            }

            return known.Index;
        }
    }

    public void Forget(GroupId group)
    {
        lock (_gate)
        {
            _indexes.Remove(group, out var known);
            known.Job?.Stop();
        }
    }

    /// <summary>
    /// Called by the actor only. Dead letters are written one after the other, so that each has an
    /// entry of its own and can be erased alone.
    /// </summary>
    /// <returns>Handled if the dead letter is durable.</returns>
    public Task<DeliveryOutcome> WriteAsync(GroupId group, GroupDelivery delivery, string error)
    {
        var write = WriteAfterAsync(_lastWrite, group, delivery, error);
        _lastWrite = write;
        return write;
    }

    /// <inheritdoc cref="DeadLetterIndex.Count"/>
    public long Count(GroupId group, GroupState state) =>
        MayHaveLetters(group) ? Follow(group, state.Epoch.SentBack).Count(state.Epoch.SentBack) : 0;

    /// <inheritdoc cref="DeadLetterIndex.ListAsync"/>
    public async Task<List<FailedMessage>> ListAsync(
        GroupId group, GroupState state, CancellationToken stop)
    {
        if (!MayHaveLetters(group))
        {
            return [];
        }

        await JoinAsync(group).AbandonOn(stop).ConfigureAwait(false);
        var closed = state.Epoch.SentBack;
        return await Follow(group, closed).ListAsync(closed, stop).ConfigureAwait(false);
    }

    private bool MayHaveLetters(GroupId group) =>
        group.ExpectsDeadLetters || topics.Has(TopicOf(group).Id);

    /// <summary>While the job fails, the count of dead letters remains an upper bound.</summary>
    private RunningJob StartFollowing(GroupId group, DeadLetterIndex index) => jobs.Start(new(
        "dead-letter-index",
        $"The node cannot count the dead letters of consumer group '{group.Name}'",
        index.ReadNewAsync)
    {
        Topic = TopicOf(group).Name.Value,
        NextChange = () => watermarks.NextMove(TopicOf(group).Id),
        ServesViewers = true,
        EndsOn = e => e is GossipException { Code: GossipErrorCodes.TopicUnknown },
    });

    /// <exception cref="GossipException">topics-too-many, store-…, stopped.</exception>
    private async Task JoinAsync(GroupId group)
    {
        if (!topics.IsReady(TopicOf(group).Name))
        {
            await administration.JoinAsync(TopicOf(group), null, node.Stopping)
                .ConfigureAwait(false);
        }

        Follow(group, MessageFrontier.Empty);
    }

    private async Task<DeliveryOutcome> WriteAfterAsync(
        Task previous, GroupId group, GroupDelivery delivery, string error)
    {
        await previous.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var (source, target) = (topics.NameOf(group.Topic), TopicOf(group));
        var id = MessageOrigin.IdOf(delivery.Entry.Entry.Id, delivery.Index);
        try
        {
            await JoinAsync(group).ConfigureAwait(false);
            if (await reader.IsRemovedAsync(group.Topic, delivery.Entry, delivery.Index, default)
                .ConfigureAwait(false))
            {
                return DeliveryOutcome.Removed;
            }

            var failure = new MessageFailure(new(group.Topic, source), id, error)
            {
                Attempts = delivery.Attempt,
            };
            var letter = DeadLetterFormat.LetterOf(
                delivery.Entry.Payloads[delivery.Index], failure, target.Name);
            await publisher.PublishAsync(target.Id, [letter], new(), default).ConfigureAwait(false);
            node.Logger.DeadLetterWritten(
                group.Name, source, id, MessageLabel.Of(delivery), delivery.Attempt, target.Name,
                error);
            return DeliveryOutcome.Handled;
        }
        catch (GossipException e)
        {
            node.Logger.GroupCannot(group.Name, source, "write a dead letter", e.Message);
            return DeliveryOutcome.Failed;
        }
    }
}
