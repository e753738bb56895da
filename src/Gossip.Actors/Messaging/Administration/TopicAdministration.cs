using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Administration;

/// <summary>Joins and creates topics, and changes their policies.</summary>
internal sealed class TopicAdministration(
    NodeContext node, NodeJobs jobs, StoreAccess storage, CarriedTopics topics,
    TopicConditions conditions, Publisher publisher, ISigner signer, ForgottenTopics forgotten,
    IReadOnlyList<ITopicPreparation> features, Func<TopicRef, TopicOrigin, Task> startTopic)
    : IOfferedTopics
{
    private const int TopicsAtOnce = 256;

    /// <summary>Time between two log lines about the progress of a start.</summary>
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    private readonly TopicLabelSettings _labels = new(node.Options, topics, node.Logger);

    /// <summary>The offered topics whose join is being repeated.</summary>
    private readonly ConcurrentDictionary<TopicId, bool> _retried = new();

    /// <summary>Joins a topic; true when it is new here.</summary>
    /// <exception cref="ArgumentException">It is a pattern.</exception>
    /// <exception cref="GossipException">topics-too-many, store-…, stopped.</exception>
    public async Task<bool> JoinAsync(TopicRef topic, TopicCommit? first, CancellationToken stop)
    {
        if (topic.Name == TopicName.Wildcard)
        {
            throw new ArgumentException(
                "The pattern * is valid only in the option Topics.", nameof(topic));
        }

        var isNew = await topics
            .ChangeAsync(topic.Id, () => StoreAndCarryAsync(topic, first, stop), stop)
            .ConfigureAwait(false);
        if (isNew)
        {
            _labels.Warn([topic]);
        }

        return isNew;
    }

    /// <summary>
    /// Joins a topic that a key in <c>join-offers-from</c> has offered, unless this node has left
    /// it. Returns whether the offer should go to the topic. After a failure, it keeps trying.
    /// </summary>
    public async Task<bool> JoinOfferedAsync(Did sender, GossipMessage.PolicyOffer offer)
    {
        // Any peer can offer a topic of this node's own key, and must not cause more than a check.
        if (!node.Options.JoinOffersFrom.Contains(sender)
            && (topics.Has(offer.Topic) || Verify(offer) is null))
        {
            return false;
        }

        try
        {
            return await topics
                .ChangeAsync(offer.Topic, () => StoreOfferedAsync(sender, offer), node.Stopping)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or StoreException)
        {
            if (!storage.IsStopping && _retried.TryAdd(offer.Topic, true))
            {
                RetryJoin(sender, offer, e);
            }

            return false;
        }
    }

    /// <summary>Joins a member's topic, unless this node has left it; true if it is new.</summary>
    /// <exception cref="GossipException">topics-too-many, store-…, stopped.</exception>
    public Task<bool> JoinMemberTopicAsync(TopicRef topic, CancellationToken stop) =>
        topics.ChangeAsync(topic.Id, () => StoreMemberTopicAsync(topic, stop), stop);

    /// <summary>Lists a topic of this node's own key that a refused peer has shown.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task NoteOwnTopicAsync(Did holder, GossipMessage.PolicyOffer offer)
    {
        if (!topics.Has(offer.Topic) && OfferedTopic.IsFoundedBy(node.Self.Did, offer)
            && Verify(offer) is { } offered
            && !await HasLeftAsync(offered.Topic).ConfigureAwait(false))
        {
            forgotten.Note(offered, holder);
        }
    }

    /// <summary>Joins a topic that no member has offered, so that no catch-up is awaited.</summary>
    /// <exception cref="GossipException">topics-too-many, store-…, stopped.</exception>
    public Task JoinAsNewAsync(TopicRef topic, CancellationToken stop) => topics.ChangeAsync(
        topic.Id, () => StoreAndCarryAsync(topic, null, TopicOrigin.Created, stop), stop);

    /// <summary>Joins a public topic because another seat has it.</summary>
    /// <exception cref="GossipException">topics-too-many, store-…, stopped.</exception>
    public Task JoinFollowedAsync(TopicRef topic, CancellationToken stop) => topics.ChangeAsync(
        topic.Id, () => AddAsync(topic, null, TopicOrigin.Joined, stop), stop);

    /// <summary>
    /// Creates a topic that this node owns; its first entry names it. If peers hold such a topic
    /// from before this node was restored, it takes that one back instead.
    /// </summary>
    public async Task<TopicRef> CreateAsync(
        string label, PolicyTerms terms, long entriesMax, CancellationToken stop)
    {
        storage.ThrowIfStopping();
        publisher.ThrowIfClosed();
        node.Options.RequireLastingKey(label);
        var name = TopicName.Of(label, node.Self.Did);
        if (topics.Find(name) is not null)
        {
            throw new GossipException(
                "topic-exists", $"This node already owns a topic '{label}'. Choose another label.");
        }

        if (forgotten.Find(name) is { } former)
        {
            await TakeBackAsync(former, terms, stop).ConfigureAwait(false);
            return former.Topic;
        }

        var (topic, first) = TopicCreation.Of(
            node.Self, signer, RandomSource.NextNumber(), new(label, terms, entriesMax),
            node.Time.GetUtcNow().ToUnixTimeMilliseconds());

        // The next start would be refused, and the topic would be shared in spite of the setting.
        _labels.CheckScopes(topics.All.Append(topic));
        await JoinAsync(topic, first, stop).ConfigureAwait(false);
        return topic;
    }

    /// <summary>
    /// Waits for the topic that is getting a name from another one. In between, only the store has
    /// the name. Returns false if no topic has it.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<bool> WaitForRenameAsync(TopicName name, CancellationToken stop)
    {
        if (!topics.IsReady(name) && topics.Labels.WasLabel(new(name.Label))
            && (await storage.AskAsync(store => store.TopicsAsync(stop)).ConfigureAwait(false))
                .Any(topic => topic.Name == name))
        {
            await topics.WaitUntilJoinedAsync(name, stop).WaitAsync(node.Stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
            storage.ThrowIfStopping();
        }

        return topics.IsReady(name);
    }

    /// <summary>Changes a topic's policy; durable here when the task completes.</summary>
    public Task GovernAsync(TopicName topic, PolicyCommand wish, CancellationToken stop)
    {
        var id = topics.IdOf(topic);
        return wish is PolicyCommand.Revoke revocation
            ? RevokeAsync(id, revocation, stop)
            : GovernAsync(id, wish, stop);
    }

    /// <summary>Why topics of a scope would be shared with nobody; null when they are.</summary>
    public string? RefusalOf(TopicScope scope) => node.Options.RefusalOf(scope);

    /// <summary>Carries all topics at the start.</summary>
    /// <param name="remembered">The topics in the store.</param>
    /// <param name="builtIn">Topics that the node needs, in addition to configured ones.</param>
    /// <param name="stop">Cancels the start.</param>
    public async Task CarryAllAsync(
        ImmutableArray<TopicRef> remembered, IEnumerable<TopicRef> builtIn, CancellationToken stop)
    {
        var known = remembered.ToHashSet();

        // The settings can still name a topic that has given its name to an earlier one.
        var replaced = remembered.Where(topic => TopicAliases.IsReplaced(topic.Name))
            .Select(topic => topic.Id).ToHashSet();
        var configured = _labels.ToJoin(remembered).Where(topic => !replaced.Contains(topic.Id));
        TopicRef[] all = [.. remembered.Concat(configured).Concat(builtIn).Distinct()];
        await StartManyAsync(
                all, some => Task.WhenAll(some.Select(StartAsync)), node.Logger.Starting, stop)
            .ConfigureAwait(false);
        _labels.Warn(all);

        Task StartAsync(TopicRef topic) =>
            known.Contains(topic) ? CarryAsync(topic) : StoreAndCarryAsync(topic, null, stop);
    }

    /// <summary>Starts many topics at a time, so that they share commits of the store.</summary>
    /// <param name="all">The topics.</param>
    /// <param name="start">Joins or carries some of them.</param>
    /// <param name="report">Logs how many are done, and how many there are.</param>
    /// <param name="stop">Cancels the wait.</param>
    public async Task StartManyAsync<T>(
        T[] all, Func<T[], Task> start, Action<int, int> report, CancellationToken stop)
    {
        for (var (done, toldAt) = (0, node.Now.Elapsed); done < all.Length;)
        {
            // Joins that run together do not see each other when they check the maximum.
            var count = Math.Clamp(WireLimits.TopicsMax - topics.Count, 1, TopicsAtOnce);
            var some = all[done..Math.Min(done + count, all.Length)];
            await start(some).ObserveFailure().WaitAsync(stop).ConfigureAwait(false);
            done += some.Length;
            if (node.Now.Elapsed - toldAt >= ProgressInterval)
            {
                toldAt = node.Now.Elapsed;
                report(done, all.Length);
            }
        }
    }

    /// <summary>A topic is offered once on each connection, which can last for weeks.</summary>
    private void RetryJoin(Did sender, GossipMessage.PolicyOffer offer, Exception failure) =>
        jobs.Start(new(
            "offered-topic",
            $"A topic that {sender} offered could not be joined",
            stop => topics.ChangeAsync(offer.Topic, () => StoreOfferedAsync(sender, offer), stop))
        {
            Owner = $"{sender}",
            Area = ProblemArea.Topic,
            FirstFailure = failure,
            Finish = Job.Step(() => _retried.TryRemove(offer.Topic, out _)),
        });

    /// <summary>The label of an owned topic must not silently come to mean a public one.</summary>
    private async Task<bool> StoreMemberTopicAsync(TopicRef topic, CancellationToken stop) =>
        !topics.Has(topic.Id) && !topics.IsOnlyLabel(topic.Name)
        && !await HasLeftAsync(topic).ConfigureAwait(false)
        && await StoreAndCarryAsync(topic, null, stop).ConfigureAwait(false);

    private async Task<bool> StoreOfferedAsync(Did sender, GossipMessage.PolicyOffer offer)
    {
        if (topics.Has(offer.Topic))
        {
            return true;
        }

        if (Verify(offer) is not { } offered
            || await HasLeftAsync(offered.Topic).ConfigureAwait(false))
        {
            return false;
        }

        if (ChooseName(sender, offered) is not { } topic)
        {
            forgotten.Note(offered, sender);
            return false;
        }

        await StoreAndCarryAsync(topic, offered.First, node.Stopping).ConfigureAwait(false);
        OfferLog.ReportJoined(node, topic.Name, sender);
        _labels.Warn([topic]);
        return true;
    }

    private Task<ImmutableArray<Receipt>> GovernAsync(
        TopicId topic, PolicyCommand wish, CancellationToken stop) =>
        publisher.AskAsync(topic, call => new Signal.Govern(topic, call, wish), stop);

    /// <summary>A node must not come back with a topic that is about to replace this one.</summary>
    private async Task RevokeAsync(
        TopicId topic, PolicyCommand.Revoke revocation, CancellationToken stop)
    {
        await GovernAsync(topic, revocation, stop).ConfigureAwait(false);
        foreach (var first in topics.OfKind(SpecialTopic.Returned))
        {
            if (TopicAliases.FindPartner(first, topics.All)?.Id == topic)
            {
                // This fails if the node is not a member there. The merge repeats it otherwise.
                Task revoking = GovernAsync(first.Id, revocation, stop);
                await revoking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private OfferedTopic? Verify(GossipMessage.PolicyOffer offer) =>
        OfferedTopic.Of(offer, node.Options, signer, node.Now.UnixMilliseconds);

    /// <summary>
    /// Returns the name under which an offered topic is joined; null if an operator must decide.
    /// Of two topics with one name, the first wins, once its founder has invited the sender again.
    /// </summary>
    private TopicRef? ChooseName(Did sender, OfferedTopic offered)
    {
        var (listed, founder) = (node.Options.JoinOffersFrom, offered.Topic.Name.Owner!);
        if (topics.Find(offered.Topic.Name) is not { } second)
        {
            return listed.Contains(sender) && listed.Contains(founder) ? offered.Topic : null;
        }

        var report = topics.ReportOf(second.Id);
        var isWanted = founder == node.Self.Did
            ? report.Invited?.Allow(sender) == true
            : sender == founder;
        var isFirst = report.Policy
            .Any(entry => entry.Header.IsFounding && entry.Header.Time > offered.FoundedAt);
        return isWanted && isFirst && storage.Features.TopicRemoval is not null
            ? TopicAliases.ForReturned(offered.Topic, second)
            : null;
    }

    private async Task TakeBackAsync(OfferedTopic former, PolicyTerms terms, CancellationToken stop)
    {
        await JoinAsync(former.Topic, former.OnlyFounding, stop).ConfigureAwait(false);
        forgotten.Remove(former.Topic.Name);
        node.Logger.TopicTakenBack(former.Topic.Name);
        if (terms != former.Founding.Terms)
        {
            await GovernAsync(former.Topic.Name, new PolicyCommand.SetTerms(terms), stop)
                .ConfigureAwait(false);
        }
    }

    /// <summary>A topic that was left loses its name when another topic gets it.</summary>
    private async Task<bool> HasLeftAsync(TopicRef topic) =>
        storage.Features.TopicRemoval is { } removal
        && (await storage.AskAsync(_ => removal.LeftAsync(node.Stopping)).ConfigureAwait(false))
            .Any(left => left.Name == topic.Name || left.Id == topic.Id);

    private Task<bool> StoreAndCarryAsync(
        TopicRef topic, TopicCommit? first, CancellationToken stop) => StoreAndCarryAsync(
        topic, first, first?.OwnIncarnation is null ? TopicOrigin.Joined : TopicOrigin.Created,
        stop);

    private async Task<bool> StoreAndCarryAsync(
        TopicRef topic, TopicCommit? first, TopicOrigin origin, CancellationToken stop)
    {
        ThrowIfFull(topic);
        foreach (var feature in features)
        {
            feature.CheckJoin(topic.Name);
        }

        return await AddAsync(topic, first, origin, stop).ConfigureAwait(false);
    }

    private void ThrowIfFull(TopicRef topic)
    {
        if (topics.Count >= WireLimits.TopicsMax && !topics.Has(topic.Id))
        {
            throw new GossipException(
                "topics-too-many",
                $"'{topic.Name}' cannot be joined, because this node already replicates the "
                + $"maximum of {WireLimits.TopicsMax} topics. Run a second node for more topics.");
        }
    }

    private async Task<bool> AddAsync(
        TopicRef topic, TopicCommit? first, TopicOrigin origin, CancellationToken stop)
    {
        ThrowIfFull(topic);
        await storage.DoAsync(_ => conditions.StoreAsync(topic, first, origin, stop))
            .ConfigureAwait(false);
        return await CarryAsync(topic, origin).ConfigureAwait(false);
    }

    /// <summary>Starts the actor of a topic that is in the store; true when it is new.</summary>
    public Task<bool> CarryAsync(TopicRef topic, TopicOrigin origin = TopicOrigin.Stored) =>
        topics.AddAsync(topic, () => startTopic(topic, origin));
}
