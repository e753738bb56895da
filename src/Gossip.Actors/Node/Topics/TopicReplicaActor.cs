using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;

namespace Gossip.Actors.Node.Topics;

/// <summary>
/// The node's subscription to one topic, <c>/user/gossip/topics/NAME</c>. It runs a
/// <see cref="TopicReplica"/>, which verifies and orders the topic's entries, and it stores them,
/// wakes the topic's readers and serves the entries that peers request. The application's topic
/// actors are its children.
/// </summary>
internal sealed class TopicReplicaActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects, TopicRef topic,
    IEntryStore store, ISigner signer, NodeFacts facts, TopicFaults faults, RetentionHolds holds,
    DeliveryWatermarks watermarks, ConnectionTable connections, RollbackWatch rollbacks,
    ReplayCheck replays, IReadOnlyList<ITopicConsumer> consumers)
    : RestartingActor(machine, node, effects)
{
    /// <summary>Null unless other nodes write to the topic's rows too.</summary>
    private readonly SharedStore? _shared =
        topic.Name.IsInMemory ? null : StoreFeatures.Of(store).Database as SharedStore;

    private volatile bool _hasStored;

    /// <summary>What a reload holds back; null while none runs.</summary>
    private Reloading? _reloading;

    private ReloadJournal Journal => field ??= new();

    protected override IEnumerable<Signal> InitialSignals
    {
        get
        {
            if (facts.Restrictions is { } restrictions)
            {
                yield return restrictions;
            }

            // A declaration may have been made since the state machine was created.
            if (facts.DeclaredLimits.TryGetValue(topic.Name, out var limits))
            {
                yield return new Signal.LimitsDeclared(topic.Id, limits);
            }
        }
    }

    protected override string DisplayName => $"Topic '{topic.Name}'";

    /// <summary>An idle topic runs for any length of time on a full disk.</summary>
    protected override bool HasWorked => _hasStored;

    /// <summary>
    /// Creates the state machine from the store alone; with a new incarnation if a commit may or
    /// may not have been written.
    /// </summary>
    protected override async Task<IStateMachine> CreateAsync()
    {
        // Before the load, which may fail with another fault.
        Supervised.HasUncertainCommit |=
            Supervised.LastFault is StoreException { OutcomeUnknown: true };
        return await LoadAsync(former: null).ConfigureAwait(false);
    }

    private async Task<TopicReplica> LoadAsync(TopicReplica? former)
    {
        var record = await store.LoadAsync(topic, Generation, Node.Stopping).ConfigureAwait(false);
        watermarks.SetGaps(topic.Id, record.PositionGaps);
        watermarks.RecordInitial(topic.Id, record.Position);

        // Once a commit may or may not have happened, no number after it is safe.
        if (Supervised.HasUncertainCommit)
        {
            record = EarlyPushMark.WithoutOpenLogs(record);
        }

        return new(record, Node.Self, signer, Node.Options, RandomSource.NextNumber, former)
        {
            Missed = record.IsShared && facts.DeliveryOf(topic.Id) is { } before
                ? MissedRevisions.Between(before, record)
                : [],
            Needed = facts.NeededPeriods.GetValueOrDefault(topic.Id),
            WasJoinedEarlier = !rollbacks.IsJoinedInThisRun(topic.Id),
            AwaitedMembers = facts.Members.Remembered.Where(member => !facts.IsVacant(member)),
            DeclaredLimits = facts.DeclaredLimits.GetValueOrDefault(topic.Name),
            RollbackRisk = rollbacks.RiskOf(record),
        };
    }

    protected override Signal AddFacts(Signal signal, ClockReading now)
    {
        // Which costly facts a step needs depends on the others.
        var replica = (TopicReplica)StateMachine!;
        Update(replica.Facts with
        {
            IsFirstCopy = facts.FirstCopies.ContainsKey(topic.Id),
            IsLossRevealed = rollbacks.IsRevealed,
            IsRecovering = rollbacks.IsRecovering,
        });
        if (replica.FindNeededFacts(signal, now) is var needed && needed != default)
        {
            Update(Read(needed, replica.Facts));
        }

        return signal is Signal.Subscribed { IsSubscribed: true } peer && topic.Name.IsInMemory
            ? peer with
            {
                FirstContact = facts.Contact.Read(Node.Clock.Pauses).FindFirstContact(peer.Did),
                UnreachedSince = facts.Siblings?.FindUnreachedSince(peer.Did),
            }
            : signal;

        void Update(TopicFacts current)
        {
            if (current != replica.Facts)
            {
                Inform(new Signal.FactsChanged(current), now);
            }
        }
    }

    private TopicFacts Read(CostlyFacts needed, TopicFacts known) => known with
    {
        // An application's own store has floors only at the beginning of a segment, and a replay
        // would take empty positions for entries that this node has deleted.
        AcceptsGaps = needed.Gaps
            ? StoreFeatures.Of(store).EntryAges is not null && !replays.IsReplayedHere(topic.Name)
            : known.AcceptsGaps,
        IsUnused = needed.Use && facts.UnusedChecks.GetValueOrDefault(topic.Name)?.Invoke() == true,
        IsTimeUnknown = needed.Claims ? Node.Clock.Judge().IsTimeUnknown : known.IsTimeUnknown,
        Peers = needed.Claims ? facts.Peers : known.Peers,
        Handled = needed.Claims ? ListHandled() : known.Handled,
    };

    private ImmutableArray<MessageFrontier> ListHandled() =>
        [.. consumers.SelectMany(consumer => consumer.ListHandled(topic.Id))];

    /// <summary>
    /// Announces the topic before any signal about it, and shares it with nobody until its replica
    /// tells who may read it: peers then forget the mesh links and lanes that they agreed on with
    /// the replica before.
    /// </summary>
    protected override void OnStarting() => Effects.Router.Tell(
        new Signal.TopicCarried(topic.Id, topic.Name) { Readers = ReadAccess.Nobody });

    protected override Stage StageOf(Signal signal) => Stage.Topic;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Attachment(var props, var name):
                // A child that is just ending still has its name.
                Sender.Tell(Context.ActorOf(props, Context.Child(name).IsNobody() ? name : null));
                break;
            case Signal signal when _reloading is not null:
                _reloading.Signals.Add(signal);
                break;
            case Signal signal when _shared is not null && StateMachine is not null:
                TakeShared(signal);
                break;
            case Reloaded(var reloading, var load) when reloading == _reloading:
                EndReload(reloading, load);
                break;
            case NotFollowed(var by, var stored, var error) when by == this:
                Journal.Follows.ToList().ForEach(call => Refuse(call, error));
                Take(stored);
                break;
            case Reloaded or NotFollowed:
                // It belongs to the actor before a restart.
                break;
            default:
                base.OnReceive(message);
                break;
        }
    }

    protected override void PostStop()
    {
        base.PostStop();
        _reloading?.Signals.ForEach(signal => Effects.Undeliverable.Handle(signal, LastFault));
    }

    protected override void Perform(Effect effect)
    {
        switch (effect)
        {
            case Effect.Acknowledge(var call, _) when _shared is not null:
                Answer(call, effect);
                break;
            case Effect.Decline(var call, _, _) when _shared is not null:
                Answer(call, effect);
                break;
            case Effect.Reload:
                BeginReload();
                break;
            case Effect.Persist(var commit) when _shared is not null && commit.OnlyFollows:
                Run(FollowAsync(_shared, commit));
                break;
            case Effect.Persist(var commit):
                Run(PersistAsync(commit));
                break;
            case Effect.Delivered(_, var position):
                // Wakes the topic's readers: see DeliveryWatermarks.
                watermarks.Advance(topic.Id, position);
                break;
            case Effect.ServePull serve:
                Run(ServeAsync(serve));
                break;
            case Effect.ReportRollback(var name):
                if (rollbacks.Report(name))
                {
                    Effects.Router.Tell(new Signal.RolledBack());
                }

                break;
            case Effect.ReportRestored(_, var name, var entries):
                foreach (var entry in entries)
                {
                    Node.Logger.PayloadsRestored(entry, name);
                }

                watermarks.Disturb(topic.Id);
                break;
            default:
                base.Perform(effect);
                break;
        }
    }

    /// <summary>Peers with the same store can tell nothing about its losses.</summary>
    private void TakeShared(Signal signal)
    {
        Journal.Note(signal);
        Take(signal is Signal.Subscribed peer && SharesTopicWith(peer)
            ? peer with { SharesStore = true, GuardingInstance = null }
            : signal);
    }

    /// <summary>Whether a peer keeps the topic in the same rows. Each reload asks again.</summary>
    private bool SharesTopicWith(Signal.Subscribed peer) =>
        connections.Find(peer.Link)?.HasSeatHere == true && !_shared!.IsApart(topic.Id, peer.Did);

    private void Answer(CallId call, Effect answer)
    {
        Journal.NoteAnswer(call);
        if (_reloading is null)
        {
            base.Perform(answer);
        }
        else
        {
            _reloading.Answers.Add(answer);
        }
    }

    private void Refuse(CallId call, GossipException error)
    {
        Journal.NoteAnswer(call);
        Effects.Calls.Fail(call, error);
    }

    private void BeginReload()
    {
        var (reloading, former) = (_reloading = new(), (TopicReplica)StateMachine!);
        StateMachine = null;
        _shared!.CountReload();
        Run(ReloadAsync());

        async Task ReloadAsync()
        {
            var load = LoadAsync(former);
            await ((Task)load).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Ref.Tell(new Reloaded(reloading, load), ActorRefs.NoSender);
        }
    }

    /// <summary>What was written before is acknowledged even if the load has failed.</summary>
    private void EndReload(Reloading reloading, Task<TopicReplica> load)
    {
        ReturnOwedBytes();
        if (!load.IsCompletedSuccessfully)
        {
            reloading.Answers.ForEach(base.Perform);
            Run(load);
            return;
        }

        (StateMachine, _reloading) = (load.Result, null);
        var signals = Journal.ListSignals();
        Take(new Signal.Started());
        reloading.Answers.ForEach(base.Perform);
        foreach (var signal in InitialSignals.Concat(signals).Concat(reloading.Signals))
        {
            OnReceive(signal);
        }
    }

    /// <summary>A topic that has nothing to write keeps running through an outage.</summary>
    private async Task FollowAsync(SharedStore shared, TopicCommit commit)
    {
        var stored = new Signal.Stored(commit.Topic, commit.Number);
        try
        {
            Answer(stored with
            {
                News = await shared.ExchangeAsync(commit, Generation).ConfigureAwait(false),
            });
        }
        catch (StoreException e)
        {
            var unchanged = stored with { News = new() { Position = watermarks.Of(topic.Id) } };
            Ref.Tell(new NotFollowed(this, unchanged, CallErrors.Of(e)), ActorRefs.NoSender);
        }
    }

    private async Task PersistAsync(TopicCommit commit)
    {
        StoreNews? news = null;
        await faults.NoteAsync(commit.Topic, CommitAsync()).ConfigureAwait(false);
        _hasStored = true;
        if (commit.PositionGap is { } gap)
        {
            watermarks.AddGap(commit.Topic, gap);
        }

        if (news is { IsRefused: false } && commit.OwnIncarnation is not null)
        {
            // Otherwise every reload would begin another log.
            Supervised.HasUncertainCommit = false;
        }

        Answer(new Signal.Stored(commit.Topic, commit.Number) { News = news });

        async Task CommitAsync()
        {
            if (topic.Name is { IsPublic: false, IsInMemory: false })
            {
                await holds.NoteAsync(commit, store, default).ConfigureAwait(false);
            }

            if (PassedWithdrawals.FindWithdrawn(commit, facts.DeliveryOf(topic.Id))
                is { IsEmpty: false } withdrawn)
            {
                await RecordPassedAsync(withdrawn).ConfigureAwait(false);
            }

            // What follows may run on the store's own thread, so it must not block.
            if (_shared is null)
            {
                await StoreEffects.CommitInlineAsync(store, commit, Generation)
                    .ConfigureAwait(false);
            }
            else
            {
                news = await _shared.ExchangeAsync(commit, Generation).ConfigureAwait(false);
            }
        }
    }

    private async Task RecordPassedAsync(MessageFrontier withdrawn)
    {
        var storage = new StoreAccess(store);
        try
        {
            await new PassedWithdrawals(storage, topic.Id)
                .RecordAsync(withdrawn, new(storage, watermarks, facts, topic.Id), default)
                .ConfigureAwait(false);
        }
        catch (GossipException)
        {
            // The commit reports a store that fails. Without marks, readers only get a repetition.
        }
    }

    /// <summary>Reads the page that a peer asked for, and sends it.</summary>
    private async Task ServeAsync(Effect.ServePull serve)
    {
        if (connections.Find(serve.Link) is not { } link)
        {
            return;
        }

        if (topic.Name != SystemTopic.Trust && !topic.Name.IsInMemory)
        {
            connections.Ages.NotePull(serve.Link, isFromNewNode: serve.WantsAges);
        }

        if (!await link.Pages.BeginAsync(Node.Stopping).ConfigureAwait(false))
        {
            Effects.Reports.Refuse(RefusalCode.QueueFull, $"{serve.Link}: too many pulls at once");
            return;
        }

        try
        {
            var page = await PullPageReader
                .ReadAsync(store, serve, Node.Options.Sizes, Node.Stopping)
                .ConfigureAwait(false);
            if (topic.Name.IsInMemory && store is RoutedStore routed)
            {
                page = await routed.AddAgesAsync(page, Node.Stopping).ConfigureAwait(false);
            }
            else if (serve.WantsAges)
            {
                page = await connections.Ages.AddAgesAsync(page).ConfigureAwait(false);
            }

            // The peer may not know yet that the topic has entities or latest values.
            if (serve.WantsStartsWithin.IsBounded
                && !await replays.HasStateAsync(topic.Id, Node.Stopping).ConfigureAwait(false))
            {
                var starts = await connections.Ages.FindStartsAsync(serve).ConfigureAwait(false);
                page = page with { Starts = starts };
            }

            Effects.Reports.Count(Counter.EntriesServed, page.Entries.Length);

            // The session ends the turn when it has sent the page, so only a few pages wait there.
            Effects.Router.Tell(new Signal.Send(serve.Link, page));
        }
        catch
        {
            link.Pages.End();
            throw;
        }
    }

    /// <summary>
    /// Request for a child, which restarts with its parent; the answer is its reference.
    /// </summary>
    public sealed record Attachment(Props Props, string Name);

    private sealed record Reloaded(Reloading Of, Task<TopicReplica> Load) : IDeadLetterSuppression;

    private sealed record NotFollowed(
        TopicReplicaActor By, Signal.Stored Unchanged, GossipException Error)
        : IDeadLetterSuppression;

    private sealed class Reloading
    {
        /// <summary>The signals that have arrived since it began.</summary>
        public List<Signal> Signals { get; } = [];

        /// <summary>The answers to the last commit.</summary>
        public List<Effect> Answers { get; } = [];
    }
}
