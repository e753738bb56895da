using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Topics.Fitness;

/// <summary>
/// Keeps an <see cref="ActionGate"/> for each topic that is asked about, starts the comparisons for
/// which it waits, and reports a wait that has no bound as a problem. Thread-safe.
/// </summary>
internal sealed class ActionGates(
    NodeContext node, CarriedTopics topics, NodeFacts facts, TopicFaults faults,
    TopicConditions conditions, RollbackWatch rollbacks, ConnectionTable connections,
    SignalRouter router, MachineCalls calls, IReadOnlyList<ITopicConsumer> consumers)
{
    /// <summary>The shortest time between two requests for a comparison with one member.</summary>
    private static readonly TimeSpan ComparisonInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<TopicId, Tracked> _tracked = new();
    private readonly Lock _gate = new();
    private readonly Dictionary<Did, (Task Round, TimeSpan At)> _comparisons = [];

    private TimeSpan Patience => node.Options.Times.CatchUpTimeout;

    /// <summary>A step still waits if it was asked about this recently. Snapshots ask least often.
    /// </summary>
    private TimeSpan AskInterval => ActionGate.IdleTime + node.Options.Retention.SweepInterval;

    public static ActionGates Build(NodeFrame frame, TopicConditions conditions)
    {
        var gates = new ActionGates(
            frame.Node, frame.Topics, frame.Facts, frame.Outputs.Faults, conditions,
            frame.Rollbacks, frame.Connections, frame.Router, frame.Calls,
            frame.Roles.Of<ITopicConsumer>());
        frame.Problems.AddSource(gates.FindProblems);
        return gates;
    }

    /// <summary>
    /// Judges a topic. Call it only when a step is due, after reading what it depends on, and again
    /// at least every few seconds while the step waits.
    /// </summary>
    /// <param name="topic">The topic that decides about the step.</param>
    /// <param name="steps">What waits, as in "the due messages of topic 'orders'".</param>
    /// <param name="preparesLater">
    /// Whether the caller calls <see cref="PrepareAsync"/> before it takes a step that this allows.
    /// The question then costs a shared database nothing.
    /// </param>
    public ActionVerdict Judge(TopicId topic, string steps, bool preparesLater = false)
    {
        var tracked = _tracked.GetOrAdd(topic, _ => new(new(Patience)));
        ActionVerdict verdict;
        lock (tracked.Turn)
        {
            verdict = tracked.Gate.Judge(ReadSituation(topic, preparesLater));
            tracked.Note(verdict, steps, AskInterval);
        }

        // The first catch-up of a new cluster ends only after a further round with every member.
        var awaited = conditions.LastReportOf(topic).Cause == FitnessCause.Searching
            ? verdict.Situation.Contact.Links.Values.Select(link => link.Member)
            : verdict.Uncompared;
        foreach (var member in awaited)
        {
            Compare(member, topic, verdict.Situation.Now);
        }

        return verdict;
    }

    /// <summary>
    /// Catches up with the shared database, if there is one. Call it when a step is due, and then
    /// read again what the step depends on. Without it, the gate opens a moment later, and on a
    /// catch-up that can be two seconds older than the step.
    /// </summary>
    /// <returns>False if the step must wait.</returns>
    public async Task<bool> PrepareAsync(TopicId topic, CancellationToken stop)
    {
        try
        {
            await (facts.Siblings?.CatchUpAsync(topic).ObserveFailure().WaitAsync(stop)
                ?? Task.CompletedTask).ConfigureAwait(false);
            return true;
        }
        catch (GossipException e) when (e.InnerException is StoreException)
        {
            return false;
        }
    }

    public IEnumerable<NodeProblem> FindProblems()
    {
        var now = node.Now.Elapsed;
        foreach (var (topic, tracked) in _tracked)
        {
            if (!topics.Has(topic))
            {
                _tracked.TryRemove(topic, out _);
            }
            else if (tracked.Wait is { } wait && now - wait.AskedAt <= AskInterval
                && wait.AskedAt - wait.Since > 2 * Patience)
            {
                yield return ProblemOf(topics.NameOf(topic), wait);
            }
        }
    }

    private static NodeProblem ProblemOf(TopicName topic, Wait wait)
    {
        var (cause, remedy) = wait.Hold switch
        {
            ActionHold.Withdrawn => (
                "A fork has withdrawn writes that may affect them.",
                "Connect the author of those writes, or run: gossip withdrawn list"),
            ActionHold.Seats => (
                "It cannot catch up with the shared database.",
                "Look for another problem of this node, about its database or a seat."),
            ActionHold.StoreFails => (
                "Its store has failed, so it may have missed writes that affect them.",
                "Repair the store, for example by freeing disk space."),
            _ => (
                "It is still fetching writes that may affect them.",
                "Wait, or check the connections with: gossip peers"),
        };
        var message = $"The node holds back {wait.Steps}. {cause}";
        return new(NodeProblemCodes.ActionsHeld, message, remedy)
        {
            Topic = topic.Value,
            Area = ProblemArea.Topic,
        };
    }

    private ActionGate.Situation ReadSituation(TopicId topic, bool preparesLater)
    {
        var source = CompanionTopics.SourceOf(topics.NameOf(topic)) ?? topic;
        var isPublic = topics.Has(source) && topics.NameOf(source).IsPublic;
        var writers = isPublic ? ReadAccess.Everyone : topics.WritersOf(topic);
        var isReceiving = conditions.Check(topic).IsReceiving;
        var all = facts.Contact.Read(node.Clock.Pauses);
        var isOnlyHere = facts.IsOnlyInThisDatabase(topic);
        var contact = all.Among(member => IsAwaited(member) && !facts.IsVacant(member));
        var copies = facts.HoldingsOf(topic)?.Copies ?? [];
        var clock = node.Clock.Judge();
        var unnamed = connections.All
            .Where(link => link.ProbeAnswer is null && contact.Links.ContainsKey(link.Id));
        return new(clock, contact, copies)
        {
            // A slow link must not hold up a step if the database has the entries.
            LacksSeats = (isReceiving || !preparesLater)
                && facts.Siblings?.IsCurrent(topic, all.ResumedAt, AskInterval) == false,
            RunningSeats = [.. FindRunningSeats(topic, all, copies)],
            RemembersMembers = facts.FindAwaitedMembers(node).Any(IsAwaited),
            Unnamed = [.. unnamed.Select(link => link.Peer)],
            IsRestored = rollbacks.IsRestored || rollbacks.IsRecovering,
            StoreFailedAt = clock.Reading.Elapsed - faults.MeasureSinceFailure(topic),
            IsStoreFailing = faults.Of(topic) is not null,
            IsReceiving = isReceiving,
            AwaitsCopies = consumers.Any(consumer => consumer.AwaitsCopies(topic)),
        };

        bool IsAwaited(Did member) => writers.Allow(member) && !facts.IsReadDirectly(member, topic)
            && (!isOnlyHere || facts.HasSeatHere(member));
    }

    /// <summary>An instance of this application has the topic, also without a connection.
    /// </summary>
    private IEnumerable<(Did Member, TimeSpan Since)> FindRunningSeats(
        TopicId topic, MemberContact contact, ImmutableArray<MemberCopy> copies)
    {
        if (facts.Siblings is not { } siblings)
        {
            return [];
        }

        var connected = contact.Links.Values
            .Where(link => copies.Any(copy => copy.Did == link.Member));
        var unreached = siblings.Unconnected.Select(key => (Member: key, Since: TimeSpan.Zero));
        return connected.Concat(unreached).Where(seat => facts.IsReadDirectly(seat.Member, topic));
    }

    /// <summary>The regular rounds take one peer at a time. The gate sees the result.</summary>
    private void Compare(Did member, TopicId topic, TimeSpan now)
    {
        lock (_gate)
        {
            var ended = _comparisons.Where(asked => asked.Value.Round.IsCompleted
                && now - asked.Value.At >= ComparisonInterval);
            ended.ToList().ForEach(asked => _comparisons.Remove(asked.Key));
            if (!_comparisons.ContainsKey(member))
            {
                _comparisons[member] = (CompareAsync(member, topic), now);
            }
        }
    }

    private async Task CompareAsync(Did member, TopicId topic)
    {
        // A member names its topics before it answers this.
        foreach (var link in connections.All.Where(l => l.Peer == member && l.ProbeAnswer is null))
        {
            router.Tell(new Signal.ProbeAsked(link.Id, [topic]));
        }

        Task round = calls.SyncAsync(member, method: null, node.Stopping);
        await round.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private sealed record Wait(ActionHold Hold, string Steps, TimeSpan Since, TimeSpan AskedAt);

    private sealed class Tracked(ActionGate gate)
    {
        public Lock Turn { get; } = new();

        public ActionGate Gate => gate;

        public Wait? Wait { get; private set; }

        public void Note(ActionVerdict verdict, string steps, TimeSpan askInterval)
        {
            var now = verdict.Situation.Now;
            var since = now - Wait?.AskedAt <= askInterval ? Wait!.Since : now;
            Wait = verdict.Hold == ActionHold.None ? null : new(verdict.Hold, steps, since, now);
        }
    }
}
