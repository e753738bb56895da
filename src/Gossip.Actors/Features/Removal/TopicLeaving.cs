using Akka.Actor;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.Removal;

/// <summary>
/// Leaves topics. The topic's actor stops first, so that the last check sees every entry that was
/// acknowledged. Until the store has recorded the decision, any failure starts the actor again.
/// </summary>
internal sealed class TopicLeaving(
    NodeContext node, StoreAccess storage, PendingCalls pendingCalls,
    DuplicateIdentityWrites foreignWrites, RetentionHolds holds, DeliveryWatermarks watermarks,
    CarriedTopics topics, SignalRouter router, SupervisedMachines machines,
    TopicAdministration administration, GroupsFeature groups, StoredActorNames actorNames,
    OnDemandActors onDemand, RemovalChecks checks, LatestTopics latest)
{
    /// <summary>Leaves a topic with its dead letters and its delayed messages.</summary>
    /// <exception cref="GossipException">
    /// topic-unknown, removal-refused, topic-in-use, force-required, store-…, stopped.
    /// </exception>
    public async Task<TopicRemoval> LeaveAsync(TopicRef topic, bool force, CancellationToken stop)
    {
        var all = await CheckAsync(topic, force, stop).ConfigureAwait(false);
        return await LeaveInTurnAsync(all, force, stop).ConfigureAwait(false);
    }

    /// <summary>Refuses as <see cref="LeaveAsync"/> would, or lists the topics to leave.</summary>
    public async Task<TopicRef[]> CheckAsync(TopicRef topic, bool force, CancellationToken stop)
    {
        if (CompanionTopics.SourceOfSchedules(topic.Name) is { } source && topics.Has(source))
        {
            throw new GossipException(
                "removal-refused",
                $"Topic '{topic.Name}' cannot be left, because it has the delayed messages of "
                + $"'{topics.NameOf(source)}'. Cancel them, or leave that topic.");
        }

        TopicRef[] all = [topic, .. topics.CompanionsOf(topic.Id)];
        await checks.CheckLeaveAsync(all, force, stop).ConfigureAwait(false);
        return all;
    }

    /// <summary>
    /// Gives joined topics other names. Readers and peers see that as if the topics were left and
    /// joined again, but their entries stay.
    /// </summary>
    /// <param name="renamed">The new names, in an order in which no name is used twice.</param>
    /// <param name="stop">Cancels the wait for other changes of the first topic.</param>
    /// <exception cref="GossipException">topic-in-use, store-…, stopped.</exception>
    public Task RenameAsync(TopicRef[] renamed, CancellationToken stop) => topics.ChangeAsync(
        renamed[0].Id,
        async () =>
        {
            var before = Array.ConvertAll(renamed, t => new TopicRef(t.Id, topics.NameOf(t.Id)));
            Array.ForEach(before, checks.ThrowIfInUse);
            foreach (var topic in before)
            {
                await groups.Directory.StopPatternWorkersAsync(topic.Id).ConfigureAwait(false);
                await StopActorAsync(topic).ConfigureAwait(false);
            }

            await RenameStoppedAsync(before, renamed).ConfigureAwait(false);
            return true;
        },
        stop);

    /// <summary>Restores the labels of the owned topics that earlier runs have left.</summary>
    public async Task BeginAsync(CancellationToken stop)
    {
        if (storage.Features.TopicRemoval is { } store)
        {
            foreach (var (_, name) in await store.LeftAsync(stop).ConfigureAwait(false))
            {
                topics.Labels.Remove(name);
            }
        }
    }

    /// <summary>Deletes the data of the topics that were left, also in an earlier run.</summary>
    /// <exception cref="StoreException">The store cannot write.</exception>
    public Task DeleteLeftAsync(CancellationToken stop) =>
        storage.Features.TopicRemoval?.DeleteLeftAsync(stop) ?? Task.CompletedTask;

    /// <summary>Forgets a topic that the store of a viewer no longer shows.</summary>
    public Task DropAsync(TopicRef topic, CancellationToken stop) => topics.ChangeAsync(
        topic.Id,
        async () =>
        {
            await StopActorAsync(topic).ConfigureAwait(false);
            await ForgetAsync(topic).ConfigureAwait(false);
            return true;
        },
        stop);

    /// <summary>The topic has been left, so the call succeeds even if its data remains.</summary>
    private async Task TryDeleteLeftAsync()
    {
        try
        {
            await DeleteLeftAsync(node.Stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (e is StoreException or OperationCanceledException)
        {
            if (!storage.IsStopping)
            {
                node.Logger.LeftTopicRemains($"The next start tries again. {e.Message}");
            }
        }
    }

    /// <summary>
    /// Stops and checks the first topic, leaves the others, and then leaves the first. So nothing
    /// is deleted unless every check passes, and dead letters never outlive their source, without
    /// which peers cannot be asked about them.
    /// </summary>
    private Task<TopicRemoval> LeaveInTurnAsync(
        TopicRef[] all, bool force, CancellationToken stop) =>
        topics.ChangeAsync(all[0].Id, () => LeaveFirstAsync(all[0], all[1..], force, stop), stop);

    private async Task<TopicRemoval> LeaveFirstAsync(
        TopicRef topic, TopicRef[] others, bool force, CancellationToken stop)
    {
        if (topics.Find(topic.Name) != topic)
        {
            throw CallErrors.TopicLeft;
        }

        checks.ThrowIfInUse(topic);
        await groups.Directory.StopPatternWorkersAsync(topic.Id).ConfigureAwait(false);
        var generation = await StopActorAsync(topic).ConfigureAwait(false);
        StoreStatistics held;
        try
        {
            // This waits for the actor's last commit, and makes the store refuse a later one.
            var record = await storage.AskAsync(store => store.LoadAsync(topic, generation, stop))
                .ConfigureAwait(false);
            if (!force)
            {
                await checks.CheckStoppedAsync(record, stop).ConfigureAwait(false);
            }

            held = await storage.AskAsync(store => store.StatisticsAsync(topic.Id, stop))
                .ConfigureAwait(false);
            held = TopicPurge.WithoutPolicy(held, record.Policies);
            if (others.Length > 0)
            {
                await LeaveInTurnAsync(others, force, stop).ConfigureAwait(false);
            }

            DeleteIndexes(topic.Id);
            await storage
                .DoAsync(_ => storage.Features.TopicRemoval!.LeaveAsync(topic, node.Stopping))
                .ConfigureAwait(false);
        }
        catch (Exception) when (!storage.IsStopping)
        {
            await ResumeAsync(topic).ConfigureAwait(false);
            throw;
        }

        node.Logger.TopicLeft(topic.Name, held.Payloads, held.Bytes);
        await ForgetAsync(topic).ConfigureAwait(false);
        await TryDeleteLeftAsync().ConfigureAwait(false);
        holds.Forget(topic.Id);
        return new(topic.Name.Value, held.Payloads, held.Bytes);
    }

    /// <summary>After a failure, only the store knows which names the topics have.</summary>
    private async Task RenameStoppedAsync(TopicRef[] before, TopicRef[] renamed)
    {
        try
        {
            await storage
                .DoAsync(_ => storage.Features.TopicRemoval!.RenameAsync(renamed, node.Stopping))
                .ConfigureAwait(false);
        }
        finally
        {
            var stored = await storage.AskAsync(store => store.TopicsAsync(node.Stopping))
                .ConfigureAwait(false);
            foreach (var topic in before)
            {
                await ForgetAsync(topic).ConfigureAwait(false);
            }

            foreach (var topic in stored.IntersectBy(before.Select(t => t.Id), t => t.Id))
            {
                await administration.CarryAsync(topic).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns a generation that is newer than the actor's.</summary>
    private async Task<long> StopActorAsync(TopicRef topic)
    {
        var id = new MachineId.Topic(topic.Id);
        var actor = router.ActorOf(id);
        topics.Stop(topic.Id);
        actor.Tell(new Signal.FlushPushes(topic.Id, CallId.None), ActorRefs.NoSender);
        actor.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await actor.WatchAsync(node.Stopping).ConfigureAwait(false);
        var generation = machines.Remove(id);
        pendingCalls.FailAll(id, CallErrors.Busy);
        onDemand.NoteStopped(topic.Name);
        return generation;
    }

    /// <summary>Joins again, because a failed write may still have marked the topic as left.
    /// </summary>
    private async Task ResumeAsync(TopicRef topic)
    {
        await storage.Store.JoinAsync(topic, null, node.Stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ((Task)administration.CarryAsync(topic))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Tells peers, readers and the other parts of the node.</summary>
    private async Task ForgetAsync(TopicRef topic)
    {
        var (id, name) = topic;
        topics.Remove(topic);
        router.Tell(
            new Signal.TopicCarried(id, name) { Readers = ReadAccess.Nobody, IsLeft = true });
        watermarks.Leave(id);
        foreignWrites.NoteLeft(id, node.Now.UnixMilliseconds);
        actorNames.Forget(name);
        await latest.CloseAsync(id).ConfigureAwait(false);

        // If the actor of the groups is restarting, it starts from the directory.
        await ((Task)groups.Calls.CallAsync<int>(call => new GroupCall.ForgetTopic(id, call)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        groups.Directory.Forget(id);
        await groups.Directory.FlushAsync().ConfigureAwait(false);
    }

    /// <summary>They go before the topic, because they can be rebuilt from it.</summary>
    private void DeleteIndexes(TopicId topic)
    {
        try
        {
            Array.ForEach(EntityIndexFiles.Of(node.Options.DataDirectory, topic), File.Delete);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            node.Logger.LeftTopicRemains(e.Message);
        }
    }
}
