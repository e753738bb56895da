using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Threading.Channels;
using Gossip.Actors.Features.Latest;

namespace Gossip.Actors.Features.Withdrawals;

/// <summary>
/// Runs a <see cref="TopicWithdrawals"/> for each topic that needs one, and reports their messages
/// as problems. Thread-safe.
/// </summary>
internal sealed class NodeWithdrawals(
    NodeContext node, NodeJobs jobs, StoreAccess storage, CarriedTopics topics, NodeFacts facts,
    IWithdrawalHost host)
    : ITopicConsumer, IEffectRecipient
{
    private static readonly TimeSpan ReviewInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<JoinedTopic, Tracked> _tracked = new();

    /// <summary>
    /// Pages of this node's withdrawn entries that peers have returned; at most a few megabytes.
    /// Their holder sends them again if there is no room.
    /// </summary>
    private readonly Channel<Effect.RepublishReturned> _returned =
        Channel.CreateBounded<Effect.RepublishReturned>(16);

    public IWithdrawalHost Host => host;

    public static NodeWithdrawals Add(
        NodeFrame frame, MessagePipelines messaging, LatestTopics latest)
    {
        var host = new WithdrawalHost(
            frame.Node, frame.Facts, messaging.Ids, messaging.Publisher, frame.Router,
            topic => latest.Find(topic)?.Compactor.Options.KeepDeletions);
        var withdrawals = new NodeWithdrawals(
            frame.Node, frame.Jobs, frame.Storage, frame.Topics, frame.Facts, host);
        frame.Roles.Add<ITopicConsumer>(withdrawals);
        frame.Roles.Add<IEffectRecipient>(withdrawals);
        frame.Problems.AddSource(withdrawals.FindProblems);

        // The stage precedes all connections, so the forks in the store count as old.
        frame.Lifecycle.OnStart(StartStage.Services, withdrawals.Start);
        return withdrawals;
    }

    public void Take(Effect effect)
    {
        if (effect is Effect.RepublishReturned page)
        {
            _returned.Writer.TryWrite(page);
        }
    }

    private void Start()
    {
        foreach (var topic in topics.Joined.Where(IsAffected))
        {
            Track(topic).List.NoteStart(facts.DeliveryOf(topic.Id)!);
        }

        jobs.Start(new Job(
            "withdrawn-messages", "The node cannot recover or list withdrawn messages",
            ReviewAllAsync)
        {
            Area = ProblemArea.Topic,
            Interval = ReviewInterval,
        });
    }

    public IEnumerable<NodeProblem> FindProblems() =>
        from topic in _tracked
        where topics.Has(topic.Key.Id)
        from withdrawal in topic.Value.List.Summary
        select ProblemOf(withdrawal);

    /// <inheritdoc cref="TopicWithdrawals.AwaitsCopies"/>
    public bool AwaitsCopies(TopicId topic) =>
        facts.DeliveryOf(topic) is { } delivery && TopicWithdrawals.MayBeNeeded(delivery)
        && Find(topic) is { } joined
        && Track(joined).List.AwaitsCopies(delivery, node.Options.Times.CatchUpTimeout);

    /// <summary>Returns the withdrawn messages of all topics, as they are now.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<List<Withdrawal>> ListAsync(CancellationToken stop)
    {
        var all = new List<Withdrawal>();
        foreach (var topic in topics.Joined.Where(IsAffected))
        {
            all.AddRange(await UseAsync(topic, true, list => Task.FromResult(list.Summary), stop)
                .ConfigureAwait(false));
        }

        return [.. all.OrderBy(withdrawal => withdrawal.Topic, StringComparer.Ordinal)];
    }

    /// <summary>Updates the list of a topic, and uses it while no other call does.</summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public Task<T> UseAsync<T>(
        TopicName topic, Func<TopicWithdrawals, Task<T>> use, CancellationToken stop,
        bool isComplete = true) =>
        UseAsync(Find(topics.IdOf(topic)) ?? throw CallErrors.TopicLeft, isComplete, use, stop)
            .AbandonOn(stop);

    private static NodeProblem ProblemOf(Withdrawal withdrawal)
    {
        var (topic, author, cause, messages) = withdrawal;
        var isFork = cause == WithdrawalCause.Fork;
        var isOfSchedules = CompanionTopics.SourceOfSchedules(new(topic)) is not null;
        return new(
            NodeProblemCodes.MessagesWithdrawn,
            $"Topic '{topic}' has withdrawn messages of {author} that readers do not get "
            + $"({messages}). "
            + (isOfSchedules ? "They schedule or cancel delayed messages. " : "")
            + (isFork
                ? "That node signed two histories, as after the restore of a snapshot."
                : "That node was revoked or replaced before the topic's owner had them."),
            (isFork
                ? "Their author publishes them again when it is connected. Otherwise, run "
                : "When this node may write, for a site after gossip fleet add on the hub, run ")
            + $"gossip withdrawn republish --author {author} on one node, which covers all "
            + "topics. You can also export or discard the messages of a topic with gossip "
            + "withdrawn.")
        {
            Topic = topic,
            Subject = $"{author}/{(isFork ? "fork" : "revocation")}",
            Area = ProblemArea.Topic,
        };
    }

    private JoinedTopic? Find(TopicId id) =>
        topics.Joined.FirstOrDefault(joined => joined.Id == id);

    private bool IsAffected(JoinedTopic topic) => !topics.IsStopped(topic.Id)
        && (_tracked.ContainsKey(topic)
            || (facts.DeliveryOf(topic.Id) is { } delivery
                && TopicWithdrawals.MayBeNeeded(delivery)));

    /// <summary>A failure in one topic must not keep the others from being reviewed.</summary>
    private async Task ReviewAllAsync(CancellationToken stop)
    {
        foreach (var left in _tracked.Keys.Where(topic => topics.IsStopped(topic.Id)))
        {
            _tracked.TryRemove(left, out _);
        }

        var returned = new List<Effect.RepublishReturned>();
        while (_returned.Reader.TryRead(out var page))
        {
            returned.Add(page);
        }

        var pages = returned.ToLookup(page => page.Topic, page => page.Entries);
        await Task.WhenAll(topics.Joined.Where(IsAffected).Select(
            topic => RecoverAsync(topic, pages[topic.Id], stop))).ConfigureAwait(false);
    }

    private async Task RecoverAsync(
        JoinedTopic topic, IEnumerable<ImmutableArray<Entry>> returned, CancellationToken stop)
    {
        var id = topic.Id;
        try
        {
            await UseAsync(topic, isComplete: false, RecoverAsync, stop).ConfigureAwait(false);
        }
        catch (Exception e)
            when (e is GossipException or InvariantException && topics.IsStopped(id))
        {
            // The topic is being left.
        }

        // Returned entries come first, because they were published before the node was restored.
        async Task<bool> RecoverAsync(TopicWithdrawals list)
        {
            var mayWrite = facts.Policies.Of(id)?.MayWrite ?? topic.Name.IsPublic;
            foreach (var page in mayWrite ? returned : [])
            {
                await list.RepublishReturnedAsync(page, stop).ConfigureAwait(false);
            }

            await list.RecoverAsync(mayWrite, stop).ConfigureAwait(false);
            return true;
        }
    }

    private async Task<T> UseAsync<T>(
        JoinedTopic topic, bool isComplete, Func<TopicWithdrawals, Task<T>> use,
        CancellationToken stop)
    {
        var (list, turn) = Track(topic);
        await turn.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            return await storage.AskAsync(async _ =>
            {
                var delivery = facts.DeliveryOf(topic.Id) ?? throw CallErrors.TopicLeft;
                await list.ReviewAsync(delivery, isComplete, stop).ConfigureAwait(false);
                return await use(list).ConfigureAwait(false);
            }).ConfigureAwait(false);
        }
        finally
        {
            turn.Release();
        }
    }

    private Tracked Track(JoinedTopic topic)
    {
        var window = node.Options.Retention.MessageIdWindow;
        return _tracked.GetOrAdd(
            topic, _ => new(new(storage.Store, new(topic.Id, topic.Name), host, window), new(1)));
    }

    private sealed record Tracked(TopicWithdrawals List, SemaphoreSlim Turn);
}
