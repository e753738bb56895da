using System.Collections.Immutable;
using Gossip.Actors.Features.Backlogs;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Lets an instance with a seat report, when it stops, the messages that another service lacks.
/// They are safe in the database, but reach that service only while both services run.
/// </summary>
/// <remarks>
/// A peer promptly confirms only what this instance has written. So each instance judges the
/// entries of its own run, and leaves a <see cref="ServiceGap"/> for those that stop after it.
/// </remarks>
internal sealed partial class StrandedMessages(NodeFrame frame, OtherSeats seats)
{
    /// <summary>A round shows a service what it lacks, and the next one what it has fetched.
    /// </summary>
    private const int RoundsMax = 3;

    /// <summary>Beyond so many pages of a topic, an estimate keeps the stop short.</summary>
    private const int PagesMax = 8;

    /// <summary>More topics would make a log line unreadable, so the others are counted.</summary>
    private const int TopicsMax = 10;

    private readonly NodeContext _node = frame.Node;
    private readonly NodeFacts _facts = frame.Facts;

    public static void AddTo(NodeFrame frame, OtherSeats seats)
    {
        var stranded = new StrandedMessages(frame, seats);
        frame.Lifecycle.OnStop(StopStage.Evacuation, stop => stop.WaitAsync(Task.WhenAny(
            stranded.RunAsync(stop.EvacuationDeadline).IgnoreFailureAsync(),
            frame.System.WhenTerminated)));
    }

    [LoggerMessage(1695, LogLevel.Warning,
        "This instance stops with messages that {service} has not confirmed: {topics}. They stay "
        + "in the database, and arrive only while both that service and an instance of this one "
        + "run.")]
    private static partial void Stranded(ILogger logger, string service, string topics);

    private async Task RunAsync(CancellationToken deadline)
    {
        if (!_node.Options.HasSeatlessMembers || seats.Outside is not { } notes)
        {
            return;
        }

        notes = await TryChangeAsync(NoteChanges.None, deadline).ConfigureAwait(false) ?? notes;
        var lacks = await FindAsync(notes).ConfigureAwait(false);
        for (var round = 0; round < RoundsMax && !deadline.IsCancellationRequested
            && lacks.SelectMany(lack => lack.Sole.Peers).ToHashSet() is { Count: > 0 } peers;
            round++)
        {
            Task rounds = Task.WhenAll(peers.Select(p => frame.Calls.SyncAsync(p, null, deadline)));
            await rounds.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lacks = await FindAsync(notes).ConfigureAwait(false);
        }

        foreach (var service in lacks.GroupBy(lack => lack.Service))
        {
            await ReportAsync(service.Key, [.. service], deadline).ConfigureAwait(false);
        }

        var gaps =
            from lack in lacks
            from log in lack.Sole.Slots
            select new ServiceGap(lack.Topic.Id, lack.Service, log.Key, log.Value[0].First);
        var today = OutsideContacts.DayOf(seats.View!.List.ServerTime);
        if (notes.PlanGaps([.. gaps], today) is { IsEmpty: false } changes)
        {
            await TryChangeAsync(changes, deadline).ConfigureAwait(false);
        }
    }

    /// <summary>The report must not depend on a database that may be the cause of the stop.
    /// </summary>
    private async Task<T?> TryAsync<T>(Func<Task<T>> ask, CancellationToken deadline)
        where T : class
    {
        if (seats.View?.IsCutOff(_node.Now.Elapsed) != false)
        {
            return null;
        }

        try
        {
            return await ask().ObserveFailure().WaitAsync(deadline).ConfigureAwait(false);
        }
        catch (Exception e) when (e is StoreException or OperationCanceledException)
        {
            return null;
        }
    }

    private Task<OutsideContacts?> TryChangeAsync(NoteChanges changes, CancellationToken stop) =>
        TryAsync(
            async () => new OutsideContacts(
                await seats.Lease.Registry.ChangeNotesAsync(changes, stop).ConfigureAwait(false),
                _node.Options),
            stop);

    private async Task<List<Lack>> FindAsync(OutsideContacts notes)
    {
        List<Lack> lacks = [];
        foreach (var topic in frame.Topics.All.Where(topic => TopicOffer.IsOffered(topic.Name)))
        {
            var met = _facts.HoldingsOf(topic.Id)?.Services ?? [];
            foreach (var service in notes.ServicesWith(topic.Id).Union(met).Order())
            {
                var slots = ListDoubtful(topic.Id, notes.GapsOf(topic.Id, service));
                var sole = await frame.Calls.CallAsync<SoleCopies>(
                    new MachineId.VersionVectors(),
                    call => new Signal.FindSoleCopies(topic.Id, call, [], slots)
                    {
                        Service = service,
                    }).ConfigureAwait(false);

                // A running service that does not share the topic has left it.
                if (!sole.Slots.IsEmpty && (!sole.Peers.IsEmpty
                    || !_facts.Connected.Any(peer => peer.ServiceName == service)))
                {
                    lacks.Add(new(topic, service, sole));
                }
            }
        }

        return lacks;
    }

    /// <summary>The slots that this run has written, and those that earlier ones have reported.
    /// </summary>
    private ImmutableDictionary<LogId, IntervalSet> ListDoubtful(
        TopicId topic, IEnumerable<ServiceGap> gaps)
    {
        var before = _facts.TopicStarts.GetValueOrDefault(topic).Delivered ?? VectorClock.Zero;
        var own =
            from log in (_facts.DeliveryOf(topic)?.Clock ?? VectorClock.Zero).Components.Keys
            where log.Author == _node.Self.Did
            select (Log: log, First: before.Get(log) + 1);
        return own.Concat(gaps.Select(gap => (gap.Log, gap.First)))
            .GroupBy(start => start.Log, start => start.First)
            .ToImmutableDictionary(
                log => log.Key, log => IntervalSet.Of(new SeqRange(log.Min(), Dot.SeqMax)));
    }

    private async Task ReportAsync(string service, Lack[] lacks, CancellationToken deadline)
    {
        List<string> parts = [];
        foreach (var (topic, _, sole) in lacks.Take(TopicsMax))
        {
            var counted = await TryAsync(() => CountAsync(topic.Id, sole, deadline), deadline)
                .ConfigureAwait(false);
            var count = counted is null ? $"at least {sole.Entries}"
                : $"{(counted.IsEstimate ? "about " : "")}{counted.Messages}";
            parts.Add($"{count} in '{topic.Name}'");
        }

        if (lacks.Length > TopicsMax)
        {
            parts.Add($"and those in {lacks.Length - TopicsMax} more topics");
        }

        var name = service.Length == 0 ? "a service with disks" : $"the service '{service}'";
        Stranded(_node.Logger, name, string.Join(", ", parts));
    }

    /// <summary>An entry can have many messages, such as a batch of an outbox.</summary>
    private async Task<Backlog> CountAsync(TopicId topic, SoleCopies sole, CancellationToken stop)
    {
        var waiting = MessageFrontier.Of(
            from log in sole.Slots
            from slots in log.Value
            select MessageRange.Of(LogKey.Of(log.Key), slots));
        var pages = 0;
        var counted = await new GroupBacklog(frame.Storage.Store, _facts, new(topic, ""))
            .CountAsync(waiting, () => ++pages <= PagesMax, stop).ConfigureAwait(false);
        return counted.ToBacklog(_node.Now.UnixMilliseconds);
    }

    private sealed record Lack(TopicRef Topic, string Service, SoleCopies Sole);
}
