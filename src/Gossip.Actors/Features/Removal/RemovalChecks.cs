using Gossip.Actors.Features.Groups;

namespace Gossip.Actors.Features.Removal;

/// <summary>Decides whether a topic may be left or purged, and says why not.</summary>
internal sealed class RemovalChecks(
    NodeContext node, StoreAccess storage, NodeFacts facts, DeliveryWatermarks watermarks,
    GroupsFeature groups, OnDemandActors actors, PeerCopies copies,
    IReadOnlyList<ITopicConsumer> consumers, IReadOnlyList<ISharedPurges> sharers)
{
    /// <summary>Null unless the store is shared.</summary>
    public ISharedPurges? Shared => sharers is [var one] ? one : null;

    /// <summary>Throws unless a topic may be left together with its dead-letter topics.</summary>
    /// <exception cref="GossipException">removal-refused, topic-in-use, force-required.</exception>
    public async Task CheckLeaveAsync(TopicRef[] topics, bool force, CancellationToken stop)
    {
        var name = topics[0].Name;
        if (groups.Directory.All.FirstOrDefault(group => group.Id.ExpectsDeadLetters
            && group.View.State.Exists
            && groups.DeadLetters.TopicOf(group.Id).Name == name) is { } group)
        {
            throw Refused(name, "left",
                $"it has the dead letters of consumer group '{group.Id.Name}'. Purge it, or leave "
                + "the group's topic");
        }

        foreach (var topic in topics)
        {
            ThrowIfKept(topic.Name, "left");
            if (node.Options.Topics.Any(configured => configured.Id == topic.Id))
            {
                throw Refused(topic.Name, "left",
                    "the node would join it again at its next start. Remove it from gossip.topics "
                    + "or --topic, and restart the node first");
            }

            if (node.Options.LatestTopics.Contains(topic))
            {
                throw Refused(topic.Name, "left",
                    "gossip.latest-topics names it. Remove it there, and restart the node first");
            }

            ThrowIfInUse(topic);
        }

        foreach (var topic in force ? [] : topics)
        {
            var reasons = await LossesAsync(topic, stop).ConfigureAwait(false);
            if (node.Self.Did.Equals(facts.Policies.Of(topic.Id)?.Owner))
            {
                reasons.Add("this node owns it, and cannot invite or revoke until it joins again");
            }

            ThrowIfAny(reasons, topic.Name, "left");
        }
    }

    /// <summary>Checks the copies again, now that the topic can accept no more entries.</summary>
    /// <exception cref="GossipException">force-required.</exception>
    public async Task CheckStoppedAsync(TopicRecord record, CancellationToken stop)
    {
        var slots = PeerCopies.SlotsOf(record);
        var reasons = await UncopiedAsync(
            record.Name, () => copies.CountUncopiedAsync(record.Topic, slots, stop))
            .ConfigureAwait(false);
        ThrowIfAny(reasons, record.Name, "left");
    }

    /// <exception cref="GossipException">removal-refused, force-required.</exception>
    public async Task CheckPurgeAsync(TopicRef topic, bool force, CancellationToken stop)
    {
        ThrowIfKept(topic.Name, "purged");
        if (await storage.AskAsync(store => LatestHolds.ExistsAsync(topic.Id, store, stop))
            .ConfigureAwait(false))
        {
            throw Refused(topic.Name, "purged",
                "its latest values are computed from its entries. Delete keys and force a "
                + "snapshot, or leave the topic");
        }

        if ((await ReadersAsync(topic.Id, stop).ConfigureAwait(false)).Any(IsHold)
            || await EntityClasses.AreInAsync(storage, watermarks, topic.Id, stop)
                .ConfigureAwait(false))
        {
            throw Refused(topic.Name, "purged",
                "replicated entities or kv keys are computed from its entries. Leave the topic "
                + "instead");
        }

        var shared = topic.Name.IsInMemory ? null : Shared;
        if (shared is not null
            && await shared.FindRefusalAsync(topic.Id, stop).ConfigureAwait(false) is { } refusal)
        {
            throw Refused(topic.Name, "purged", refusal);
        }

        if (force)
        {
            return;
        }

        var reasons = await LossesAsync(topic, stop).ConfigureAwait(false);
        if (shared is not null)
        {
            reasons.AddRange(await shared.FindLossesAsync(topic.Id, stop).ConfigureAwait(false));
        }

        reasons.AddRange(UnhandledIn(topic.Id));
        reasons.AddRange(actors.OthersIn(topic.Name)
            .Select(actor => $"topic actor '{actor}' could not read them again"));
        if (EntityIndexFiles.Of(node.Options.DataDirectory, topic.Id).Length > 0)
        {
            reasons.Add("kv keys or entities that were used in it would no longer work here");
        }

        ThrowIfAny(reasons, topic.Name, "purged");
    }

    /// <exception cref="GossipException">topic-in-use.</exception>
    public void ThrowIfInUse(TopicRef topic)
    {
        string[] users =
        [
            .. actors.OthersIn(topic.Name).Select(actor => $"topic actor '{actor}'"),
            .. groups.Directory.Workers
                .Where(worker => worker.Id.Topic == topic.Id && !worker.BelongsToPattern)
                .Select(worker => $"a worker of consumer group '{worker.Id.Name}'"),
            .. consumers.SelectMany(consumer => consumer.DescribeUses(topic.Name)),
        ];
        if (users.Length > 0)
        {
            throw new GossipException(
                "topic-in-use",
                $"Topic '{topic.Name}' cannot be left while it is in use on this node. First stop "
                + $"{string.Join(" and ", users)}.");
        }
    }

    private static bool IsHold(ConsumerOffset reader) => RetentionHolds.IsAnyHold(reader.Name);

    private static GossipException Refused(TopicName topic, string verb, string reason) =>
        new("removal-refused", $"Topic '{topic}' cannot be {verb}, because {reason}.");

    /// <summary>A memory topic needs no copies, because its entries soon expire anyway.</summary>
    private static async Task<List<string>> UncopiedAsync(TopicName topic, Func<Task<long>> count)
    {
        var entries = topic.IsInMemory ? 0 : await count().ConfigureAwait(false);
        return entries == 0 ? [] :
        [
            $"no connected peer holds {entries} of its entries, which may be lost for good (only "
                + "cluster members and invited writers count, unless they lack a lasting disk or "
                + "have shorter limits)",
        ];
    }

    private static void ThrowIfAny(List<string> reasons, TopicName topic, string verb)
    {
        if (reasons.Count > 0)
        {
            throw new GossipException(
                "force-required",
                $"Topic '{topic}' was not {verb}: {string.Join("; ", reasons)}. To accept this, "
                + "repeat with --force (force=true in the HTTP API and the library).");
        }
    }

    private void ThrowIfKept(TopicName topic, string verb)
    {
        var reason = storage.Features.TopicRemoval is null
                ? "the application's own store does not support that"
            : topic == SystemTopic.Trust ? "the node computes trust from it"
            : topic == SystemTopic.RevokedTokens ? "the node would forget its revoked tokens"
            : node.Options.Retention.Protects(topic) ? "gossip.retention.protected names it"
            : null;
        if (reason is not null)
        {
            throw Refused(topic, verb, reason);
        }
    }

    /// <summary>A worker reads only its own node, so a copy on a peer may never be handled.
    /// </summary>
    private IEnumerable<string> UnhandledIn(TopicId topic) =>
        from view in groups.Directory.All.Select(known => known.View)
        where view.Id.Topic == topic && view.State.Exists
        let lag = groups.Reader.Readable(topic).Except(view.State.Progress).CountEntries()
        where lag > 0
        select $"consumer group '{view.Id.Name}' has not handled {lag} of its entries";

    /// <summary>Describes what would be lost with the topic's entries.</summary>
    private async Task<List<string>> LossesAsync(TopicRef topic, CancellationToken stop)
    {
        var slots = PeerCopies.SlotsOf(facts.DeliveryOf(topic.Id));
        var reasons = await UncopiedAsync(
            topic.Name, () => copies.CountAfterSyncAsync(topic.Id, slots, stop))
            .ConfigureAwait(false);
        foreach (var (name, position) in (await ReadersAsync(topic.Id, stop).ConfigureAwait(false))
            .Where(reader => !IsHold(reader) && !TopicMarks.IsHidden(reader.Name)))
        {
            if (await storage.AskAsync(store => store.CountAfterAsync(topic.Id, position, stop))
                .ConfigureAwait(false) is > 0 and var unread)
            {
                reasons.Add($"subscription '{name}' has not acknowledged {unread} of its entries");
            }
        }

        return reasons;
    }

    private async Task<IEnumerable<ConsumerOffset>> ReadersAsync(
        TopicId topic, CancellationToken stop) =>
        await storage.AskAsync(store => store.ReadersAsync(topic, stop)).ConfigureAwait(false);
}
