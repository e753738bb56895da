using Gossip.Actors.Platform;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Coordinates consumer groups, <c>/user/gossip/groups</c>. It runs <see cref="GroupCoordinator"/>,
/// reads topics for it, and has its progress and its dead letters stored.
/// </summary>
internal sealed class ConsumerGroupsActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects, ISigner signer,
    CarriedTopics topics, GroupParts groups)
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
            topic.Id, groups.Conditions.LastReportOf(topic.Id).Condition)),
        .. groups.Directory.All.Where(group => group.View.State.IsStored)
            .Select(group => new GroupSignal.Restored(group.Id, group.View.State)),
        .. groups.Directory.Workers.Where(worker => !worker.IsLeaving)
            .Select(worker => new GroupCall.Join(worker.Id, default, worker.Settings)),
    ];

    protected override async Task<IStateMachine> CreateAsync()
    {
        if (Generation == 1)
        {
            await groups.Directory.LoadAsync().ConfigureAwait(false);
        }

        return new GroupCoordinator(Node.Self, signer, RandomSource.NextNumber)
        {
            Budget = new(Math.Min(
                EntryCache.Budget.BytesMax,
                GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapDivisor)),
            IsMembersOnly = Node.Options.GroupsMembersOnly,
            ReadsSeats = topic => groups.Seats?.Covers(topic) == true,
            Seats = groups.ListSeats,
        };
    }

    protected override void Perform(Effect effect)
    {
        var (reader, stop) = (groups.Reader, Node.Stopping);
        switch (effect)
        {
            case GroupEffect.Changed(var view):
                groups.Directory.Update(view);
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
                FindStart(id, hasPeers || groups.Expectations.HasBootstrap);
                break;
            case GroupEffect.ReadSeats(var id, var request):
                Read(id, async () =>
                {
                    await groups.Seats!.MergeGroupsAsync(id.Topic).ConfigureAwait(false);
                    return new GroupSignal.SeatsRead(id, request);
                });
                break;
            case GroupEffect.ListOccupants when !groups.Expectations.HasOnlySeatedMembers:
                break;
            case GroupEffect.ListOccupants(var id):
                Read(id, async () => new GroupSignal.OccupantsListed(
                    id, await groups.Seats!.ListOccupantsAsync(id.Topic).ConfigureAwait(false)));
                break;
            case GroupEffect.Forget(var id):
                groups.Directory.Forget(id);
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
        await groups.Directory.FlushAsync().ConfigureAwait(false);
        Answer(new GroupSignal.Flushed(id, version));
    }

    private void FindStart(GroupId id, bool hasPeers)
    {
        if (groups.Directory.FindWorker(id) is not { Start: { } start })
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
        var outcome = await groups.DeadLetters.WriteAsync(id, delivery, error)
            .ConfigureAwait(false);
        groups.Directory[id].Count(
            GroupCounter.DeadLettersWritten, outcome == DeliveryOutcome.Handled ? 1 : 0);
        Answer(new GroupCall.Settle(id, default, [new(delivery.Token, outcome)]));
    }
}
