using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Coordinates consumer groups, <c>/user/gossip/groups</c>. It runs <see cref="GroupCoordinator"/>,
/// reads topics for it, and has its progress and its dead letters stored.
/// </summary>
internal sealed class ConsumerGroupsActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects, ISigner signer,
    CarriedTopics topics, GroupDirectory directory, GroupTopicReader reader,
    GroupDeadLetters deadLetters, TopicConditions conditions, IPeerExpectations expectations,
    ISharedGroups? shared)
    : RestartingActor(machine, node, effects)
{
    /// <summary>The wait after a failed read: as long as the repair of an entry takes.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>All workers together keep at most this part of the memory in read messages.
    /// </summary>
    private const int HeapDivisor = 16;

    /// <summary>After a restart, workers join again as if their process had crashed.</summary>
    protected override IEnumerable<Signal> InitialSignals =>
    [
        .. topics.All.Select(topic => new Signal.ConditionChanged(
            topic.Id, conditions.LastReportOf(topic.Id).Condition)),
        .. directory.All.Where(group => group.View.State.IsStored)
            .Select(group => new GroupSignal.Restored(group.Id, group.View.State)),
        .. directory.Workers.Where(worker => !worker.IsLeaving)
            .Select(worker => new GroupCall.Join(worker.Id, default, worker.Settings)),
    ];

    protected override async Task<IStateMachine> CreateAsync()
    {
        if (Generation == 1)
        {
            await directory.LoadAsync().ConfigureAwait(false);
        }

        return new GroupCoordinator(Node.Self, signer, RandomSource.NextNumber)
        {
            Budget = new(Math.Min(
                EntryCache.Budget.BytesMax,
                GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapDivisor)),
            IsMembersOnly = Node.Options.GroupsMembersOnly,
        };
    }

    /// <summary>
    /// Tells the seats before a step whose outcome depends on them. If they came through the
    /// mailbox, a status could overtake them, and undo a restore of the database.
    /// </summary>
    protected override Signal AddFacts(Signal signal, ClockReading now)
    {
        TopicId? topic = signal switch
        {
            GroupCall.Join join => join.Topic,
            GroupSignal.SeatsRead read => read.Group.Topic,
            Signal.Received { Message: GossipMessage.GroupReport report } => report.Topic,
            _ => null,
        };
        if (topic is { } id && shared?.Covers(id) == true)
        {
            Inform(new GroupSignal.SeatsListed(id, shared.Seats), now);
        }

        return signal;
    }

    protected override void Perform(Effect effect)
    {
        var stop = Node.Stopping;
        switch (effect)
        {
            case GroupEffect.Changed(var view):
                directory.Update(view);
                break;
            case GroupEffect.Fetched(var call, var deliveries):
                Effects.Calls.Answer(call, deliveries);
                break;
            case GroupEffect.Done(var call, var settled):
                Effects.Calls.Answer(call, settled);
                break;
            case GroupEffect.Locate(var id, var request, var buckets, var progress):
                Read(id, async () => new GroupSignal.Located(
                    id,
                    request,
                    await reader.LocateAsync(id.Topic, buckets, progress, stop)
                        .ConfigureAwait(false)));
                break;
            case GroupEffect.Read(var id, var request, _) read:
                Read(id, async () => new GroupSignal.PageRead(
                    id,
                    request,
                    await reader.ReadAsync(read, stop).ConfigureAwait(false)));
                break;
            case GroupEffect.Watch(var id, var after):
                Read(id, async () => new GroupSignal.Grown(
                    id, await reader.WatchAsync(id.Topic, after, stop).ConfigureAwait(false)));
                break;
            case GroupEffect.Flush(var id, var version):
                Run(FlushAsync(id, version));
                break;
            case GroupEffect.FindStart(var id, var hasPeers):
                FindStart(id, hasPeers || expectations.HasBootstrap);
                break;
            case GroupEffect.ReadSeats(var id, var request):
                Read(id, async () =>
                {
                    await shared!.MergeGroupsAsync(id.Topic).ConfigureAwait(false);
                    return new GroupSignal.SeatsRead(id, request);
                });
                break;
            case GroupEffect.ListOccupants when !expectations.HasOnlySeatedMembers:
                break;
            case GroupEffect.ListOccupants(var id):
                Read(id, async () => new GroupSignal.OccupantsListed(
                    id, await shared!.ListOccupantsAsync(id.Topic).ConfigureAwait(false)));
                break;
            case GroupEffect.Forget(var id):
                directory.Forget(id);
                Node.Logger.DeletionForgotten(
                    id.Name, topics.NameOf(id.Topic), GroupCoordinator.DeletionsMax);
                break;
            case GroupEffect.WriteDeadLetter(var id, var delivery, var error):
                Run(WriteDeadLetterAsync(id, delivery, error));
                break;
            case GroupEffect.Warn(var id, var warning):
                Node.Logger.GroupHasProblem(
                    id.Name, topics.NameOf(id.Topic), GroupLog.Describe(warning));
                break;
            case GroupEffect.ReportSlowSuspect(var id, var slow):
                Node.Logger.SuspectIsSlow(
                    id.Name, topics.NameOf(id.Topic), LocalWorker.IdOf(slow),
                    MessageLabel.Of(slow));
                break;
            case GroupEffect.ReportLoss(var id, var entries):
                Node.Logger.GroupLostEntries(id.Name, topics.NameOf(id.Topic), entries);
                break;
            default:
                base.Perform(effect);
                break;
        }
    }

    /// <summary>Runs off the actor's turn, because decoding a page takes a while.</summary>
    private void Read(GroupId id, Func<Task<Signal>> read) => Run(Task.Run(async () =>
    {
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                Answer(await Node.StoreWaits.RepeatAsync(read, CancellationToken.None)
                    .ConfigureAwait(false));
                return;
            }
            catch (GossipException e)
                when (e.Code == CallErrors.Stopped.Code || e.Code == CallErrors.TopicLeft.Code)
            {
                return;
            }
            catch (GossipException e)
            {
                if (isFirst)
                {
                    Node.Logger.GroupCannot(id.Name, topics.NameOf(id.Topic), "read", e.Message);
                }

                await Task.Delay(RetryDelay, Node.Time, Node.Stopping).ConfigureAwait(false);
            }
        }
    }));

    /// <summary>A store that fails is reported by its writer, and does not stop the work.</summary>
    private async Task FlushAsync(GroupId id, long version)
    {
        await directory.FlushAsync().ConfigureAwait(false);
        Answer(new GroupSignal.Flushed(id, version));
    }

    private void FindStart(GroupId id, bool hasPeers)
    {
        if (directory.FindWorker(id) is not { Start: { } start })
        {
            return;
        }

        Read(id, async () =>
        {
            var (skipped, isCaughtUp) =
                await start.FindAsync(hasPeers, Node.Stopping).ConfigureAwait(false);
            if (!isCaughtUp)
            {
                Node.Logger.GroupStartsBehind(id.Name, topics.NameOf(id.Topic));
            }

            return new GroupSignal.StartFound(id, start.JoinedAt, skipped);
        });
    }

    private async Task WriteDeadLetterAsync(GroupId id, GroupDelivery delivery, string error)
    {
        var outcome = await deadLetters.WriteAsync(id, delivery, error).ConfigureAwait(false);
        directory[id].Count(
            GroupCounter.DeadLettersWritten, outcome == DeliveryOutcome.Handled ? 1 : 0);
        Answer(new GroupCall.Settle(id, default, [new(delivery.Token, outcome)]));
    }
}
