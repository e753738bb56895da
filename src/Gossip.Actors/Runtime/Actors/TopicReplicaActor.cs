using Akka.Actor;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Platform;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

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
    ReplayCheck replays)
    : RestartingActor(machine, node, effects)
{
    private volatile bool _hasStored;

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

        var record = await store.LoadAsync(topic, Generation, Node.Stopping).ConfigureAwait(false);
        watermarks.SetGaps(topic.Id, record.PositionGaps);
        watermarks.RecordInitial(topic.Id, record.Position);

        // Once a commit may or may not have happened, no number after it is safe.
        if (Supervised.HasUncertainCommit)
        {
            record = EarlyPushMark.WithoutOpenLogs(record);
        }

        var running = facts.Members.Remembered.Where(member => !facts.IsVacant(member));
        var awaited = new AwaitedMembers([.. running], FindFirstContact)
        {
            FindUnreachedSince = peer => facts.Seats?.FindUnreachedSince(peer),
        };
        return new TopicReplica(record, Node.Self, signer, Node.Options, RandomSource.NextNumber)
        {
            IsNew = () => facts.FirstCopies.ContainsKey(topic.Id),
            NeedsHistory = NeedsHistory,
            Needed = facts.NeededPeriods.GetValueOrDefault(topic.Id),

            // A replay would take empty positions for entries that this node has deleted.
            ReportsMissed = () => !NeedsHistory(),
            WasJoinedEarlier = !rollbacks.IsJoinedInThisRun(topic.Id),
            AwaitedMembers = topic.Name.IsInMemory ? awaited : null,
            DeclaredLimits = facts.DeclaredLimits.GetValueOrDefault(topic.Name),
            RollbackRisk = rollbacks.RiskOf(record),
            IsHandledBeyond = head => rollbacks.IsHandledBeyond(topic.Id, head),
        };

        TimeSpan? FindFirstContact(Did member) =>
            facts.Contact.Read(Node.Clock.Pauses).FindFirstContact(member);

        // An application's own store has floors only at the beginning of a segment.
        bool NeedsHistory() =>
            StoreFeatures.Of(store).EntryAges is null || replays.IsReplayedHere(topic.Name);
    }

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
        if (message is Attachment(var props, var name))
        {
            // A child that is just ending still has its name.
            Sender.Tell(Context.ActorOf(props, Context.Child(name).IsNobody() ? name : null));
        }
        else
        {
            base.OnReceive(message);
        }
    }

    protected override void Perform(Effect effect)
    {
        switch (effect)
        {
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
            case Effect.RepublishReturned returned:
                // Their holder sends them again if there is no room.
                facts.ReturnedEntries.Writer.TryWrite(returned);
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

    private async Task PersistAsync(TopicCommit commit)
    {
        await faults.NoteAsync(commit.Topic, CommitAsync()).ConfigureAwait(false);
        _hasStored = true;
        if (commit.PositionGap is { } gap)
        {
            watermarks.AddGap(commit.Topic, gap);
        }

        Answer(new Signal.Stored(commit.Topic, commit.Number));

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
            await StoreEffects.CommitInlineAsync(store, commit, Generation).ConfigureAwait(false);
        }
    }

    private async Task RecordPassedAsync(MessageFrontier withdrawn)
    {
        var storage = new StoreAccess(store);
        try
        {
            await new PassedWithdrawals(storage, topic.Id)
                .RecordAsync(
                    withdrawn, new(storage, watermarks, facts, topic.Id, Node.Clock, Node.Self.Did),
                    default)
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
}
