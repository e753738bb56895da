using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Gets what other seats have in one topic beyond this one: from peers while they supply it, and
/// otherwise from the tables of those seats. Thread-safe.
/// </summary>
internal sealed class SeatFetch(
    NodeContext node, ISeatReader reader, NodeOutputs outputs, MachineCalls calls,
    CarriedTopics topics, TopicId topic)
{
    /// <summary>A peer's push takes a few milliseconds, and a page from it some tens.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A running instance that is about to connect would send a long backlog a second time.
    /// </summary>
    private static readonly TimeSpan BacklogPatience = TimeSpan.FromSeconds(1);

    /// <summary>Callers that lack the same entries must not all read them.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>The topic may need its whole history, which a second attempt then reads.</summary>
    private bool _hasTriedToSkip;

    private StatusView.Delivery? Delivery => outputs.Facts.DeliveryOf(topic);

    private bool IsFirstCopy => outputs.Facts.FirstCopies.ContainsKey(topic);

    /// <summary>Returns null when all is delivered, or else what has prevented that.</summary>
    /// <param name="leads">What the other seats have.</param>
    /// <param name="unreadable">A seat that was not compared, and may have what others lack.
    /// </param>
    /// <exception cref="GossipException">store-…, topic-unknown, stopped.</exception>
    public async Task<SeatFailure?> ReachAsync(SeatLead[] leads, SeatFailure? unreadable)
    {
        if (await WaitForAsync(leads, ChoosePatience(leads)).ConfigureAwait(false))
        {
            return null;
        }

        await _turn.WaitAsync(node.Stopping).ConfigureAwait(false);
        try
        {
            return await ReadAsync(leads, unreadable).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>
    /// Waits until readers can get all that is delivered. A commit shows in the own seat's tables a
    /// moment before that. Returns false if the topic does not get there.
    /// </summary>
    /// <param name="stored">The last position in those tables.</param>
    /// <exception cref="GossipException">topic-unknown, stopped.</exception>
    public ValueTask<bool> WaitUntilReadableAsync(long stored)
    {
        var last = Math.Max(stored, Delivery?.Position ?? 0);
        return WaitForAsync(() => last - outputs.Watermarks.Of(topic), Patience);
    }

    private TimeSpan ChoosePatience(SeatLead[] leads)
    {
        var view = outputs.Facts.Seats!;
        var seats = view.Occupied.Where(seat => leads.Any(lead => lead.Seat == seat.Id)).ToList();
        var isLong = leads.Any(l => l.CountMissing(Delivery) > node.Options.Sizes.PageEntriesMax);
        return isLong && seats.Exists(seat => view.List.StateOf(seat) == SeatState.Held)
            ? BacklogPatience
            : seats.Exists(view.IsConnected) ? Patience : TimeSpan.Zero;
    }

    private async Task<SeatFailure?> ReadAsync(SeatLead[] leads, SeatFailure? unreadable)
    {
        var failure = await ReadEachAsync(leads, ReadEntriesAsync).ConfigureAwait(false);
        failure ??= unreadable;
        _hasTriedToSkip = true;

        // A member with a disk gets the usual time to send what the seats have deleted.
        var patience = node.Options.HasSeatlessMembers && failure is null
            ? UnavailableSlotSearch.PatienceOf(node.Options)
            : Patience;
        if (await WaitForAsync(leads, patience).ConfigureAwait(false))
        {
            return null;
        }

        failure ??= await GiveUpDeletedAsync(leads).ConfigureAwait(false);
        return await WaitForAsync(leads, Patience).ConfigureAwait(false)
            ? null
            : failure ?? DescribeBlock(Array.Find(leads, IsOpen) ?? leads[0]);
    }

    /// <summary>Reads the seats that are still ahead, and returns the first failure.</summary>
    private async Task<SeatFailure?> ReadEachAsync(
        SeatLead[] leads, Func<long, SeatLead[], Task> read)
    {
        SeatFailure? failure = null;
        foreach (var seat in leads.GroupBy(lead => lead.Seat).Where(seat => seat.Any(IsOpen)))
        {
            try
            {
                await read(seat.Key, [.. seat]).ConfigureAwait(false);
            }
            catch (StoreException e)
            {
                failure ??= SeatFailure.Of(seat.Key, e, node.Now.Elapsed);
            }
        }

        return failure;
    }

    private async Task ReadEntriesAsync(long seat, SeatLead[] leads)
    {
        var starts = await FindStartsAsync(seat).ConfigureAwait(false);
        var firstWanted = starts.ToDictionary(start => start.Log, start => start.Seq);
        var delivery = Delivery;
        var digests = outputs.Facts.HoldingsOf(topic)?.Table;
        SeatRequest? next = new(
            topic,
            [
                .. from lead in leads
                   let first = firstWanted.GetValueOrDefault(lead.Log, 1)
                   let held = digests?.GetValueOrDefault(lead.Log)?.Holdings.Held
                   let missing = lead.FindMissing(delivery).Except(held ?? IntervalSet.Empty)
                   from slots in missing.Within(first, Dot.SeqMax)
                   select (lead.Log, slots),
            ],
            [.. from lead in leads where lead.HasMissingClosure(delivery) select lead.Log],
            WantsAges: IsFirstCopy);
        while (next is { } request && Array.Exists(leads, IsOpen))
        {
            (var page, next) = await reader.ReadAsync(
                    seat, tables => SeatQueries.ReadPage(tables, request, node.Options.Sizes),
                    node.Stopping)
                .ConfigureAwait(false);
            await TellAsync(call => new SeatSignal.PageRead(topic, call, page) { Starts = starts })
                .ConfigureAwait(false);
        }
    }

    /// <summary>A first copy leaves out what this node's limits would delete at once.</summary>
    private Task<ImmutableArray<Dot>> FindStartsAsync(long seat) =>
        IsFirstCopy && !_hasTriedToSkip
        && topics.LimitsOf(topic)?.Sparing is { IsBounded: true } bounds
            ? new SeatHistory(reader, seat).FindStartsAsync(topic, bounds, node.Stopping)
            : Task.FromResult(ImmutableArray<Dot>.Empty);

    /// <summary>Lets delivery pass the entries that the seats had deleted before this reading.
    /// </summary>
    private async Task<SeatFailure?> GiveUpDeletedAsync(SeatLead[] leads)
    {
        List<SeatGap> gaps = [];
        var delivered = Delivery?.Clock ?? VectorClock.Zero;
        var failure = await ReadEachAsync(leads, ReadGapsAsync).ConfigureAwait(false);
        await TellAsync(call => new SeatSignal.GapsRead(topic, call, [.. gaps]))
            .ConfigureAwait(false);
        return failure;

        async Task ReadGapsAsync(long seat, SeatLead[] _) => gaps.AddRange(await reader
            .ReadAsync(
                seat, tables => SeatQueries.ReadGaps(tables, topic, delivered), node.Stopping)
            .ConfigureAwait(false));
    }

    private Task<ImmutableArray<Receipt>> TellAsync(Func<CallId, SeatSignal> signal) => calls
        .CallAsync<ImmutableArray<Receipt>>(new MachineId.Topic(topic), signal)
        .WaitAsync(node.Stopping);

    private SeatFailure DescribeBlock(SeatLead lead) => new(
        lead.Seat,
        "Its entries were read, but this node refuses them, or they wait for entries that no seat "
        + "has.",
        node.Now.Elapsed);

    private bool IsOpen(SeatLead lead) => lead.CountMissing(Delivery) > 0;

    private ValueTask<bool> WaitForAsync(SeatLead[] leads, TimeSpan patience) =>
        WaitForAsync(() => leads.Sum(lead => lead.CountMissing(Delivery)), patience);

    /// <summary>Waits until nothing is missing, for as long as there is progress.</summary>
    private async ValueTask<bool> WaitForAsync(Func<long> countMissing, TimeSpan patience)
    {
        var (least, deadline) = (long.MaxValue, TimeSpan.Zero);
        while (true)
        {
            var moved = outputs.Watermarks.NextMove(topic);
            var missing = countMissing();
            if (missing <= 0)
            {
                return true;
            }

            var now = node.Now.Elapsed;
            if (missing < least || Delivery?.IsDelivering == true)
            {
                (least, deadline) = (missing, now + patience);
            }

            if (now >= deadline)
            {
                return false;
            }

            await moved.WaitAsync(patience, node.Time, node.Stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            node.Stopping.ThrowIfCancellationRequested();
        }
    }
}
