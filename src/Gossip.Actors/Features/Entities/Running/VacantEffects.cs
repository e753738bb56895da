using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Seats;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// Makes the <c>OnStoredAsync</c> calls of one class that the vacant seats of the application have
/// left in a shared store. See <see cref="SeatEffects"/>.
/// </summary>
/// <param name="host">The class.</param>
/// <param name="store">The store.</param>
/// <param name="perform">Makes the calls for one payload of an entry.</param>
internal sealed class VacantEffects(
    EntityHost host, SharedStore store,
    Func<Entry, Payload, int, CancellationToken, Task> perform)
{
    private const string JobName = "vacant-effects";

    private const int PageEntries = 256;
    private const int PageBytes = 1024 * 1024;

    /// <summary>The import can give pending calls to a seat that was vacant before.</summary>
    private const int PassesBetweenSearches = 30;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly string _name = TopicMarks.Effects + host.Type;

    /// <summary>The vacant seats that had nothing left at the last search.</summary>
    private HashSet<(long, SeatClaim)> _settled = [];
    private int _passesLeft;

    public Job Job => new(
        JobName,
        $"Entity class '{host.Type}' of '{host.Topic}' cannot perform the side effects of a "
        + "vacant seat",
        RunAsync)
    {
        Topic = host.Topic.Value,
        Owner = host.Type,
        Interval = Interval,
        RetryDelay = host.Node.Options.Times.ActorRetry,
    };

    /// <summary>Call it before a class with side effects is attached.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public static Task BeginAsync(EntityHost host, SharedStore store, CancellationToken stop)
    {
        var (log, name) = (host.Log, TopicMarks.Effects + host.Type);
        var (own, followed) = (log.Seats!.Own, log.Newest);
        return log.ReadStoreAsync((_, id) => store.Writer.WriteAsync(
            (session, topics) =>
                SeatEffects.Begin(session, topics.Get(id, id).Number, name, own, followed),
            stop));
    }

    private async Task RunAsync(CancellationToken stop)
    {
        var view = host.Log.Seats!;
        var vacant = view.Vacant.Where(seat => seat.Application == view.Own.Application).ToList();
        var claims = vacant.Select(seat => (seat.Id, seat.Claim)).ToHashSet();
        if (--_passesLeft <= 0 || !claims.IsSubsetOf(_settled))
        {
            var inherited = await UseAsync(
                (session, topic) =>
                {
                    vacant.ForEach(seat => SeatEffects.TakeOver(session, topic, _name, seat));
                    return SeatEffects.ReadInherited(session, topic, view.Own.Id, _name);
                },
                stop).ConfigureAwait(false);

            // If one fails, the next pass searches again.
            _passesLeft = 0;
            await Attempts.RunEachAsync(inherited, effects => PerformAsync(effects, stop))
                .ConfigureAwait(false);
            _passesLeft = PassesBetweenSearches;
        }

        _settled = claims;
    }

    private async Task PerformAsync(InheritedEffects effects, CancellationToken stop)
    {
        var (log, last) = (host.Log, effects.Last);
        var origins = await ReadOriginsAsync(stop).ConfigureAwait(false);
        await log.PolicyReachesAsync(last, stop).ConfigureAwait(false);
        for (var (after, isOurs) = (effects.Position, true); isOurs;)
        {
            var page = await log
                .AskStoreAsync(() => log.Store
                    .ReadDeliveredAsync(log.Id, after, PageEntries, PageBytes, stop))
                .ConfigureAwait(false);
            after = page.IsEmpty ? last : page[^1].Position;
            foreach (var (position, entry) in page.TakeWhile(next => next.Position <= last))
            {
                var due = (effects.IsBy(entry.Header.Log.Author) ? entry.Payloads : []).Index()
                    .Where(p => origins.Contains(
                        EntityPayload.HeaderOf(p.Item, EntityPayload.Origin)))
                    .ToList();
                foreach (var (index, payload) in due)
                {
                    await perform(entry, payload, index, stop).ConfigureAwait(false);
                }

                if (due.Count > 0 && !await TrySaveAsync(position).ConfigureAwait(false))
                {
                    return;
                }
            }

            isOurs = await TrySaveAsync(after).ConfigureAwait(false) && after < last;
        }

        Task<bool> TrySaveAsync(long position) => UseAsync(
            (session, topic) =>
                SeatEffects.TrySave(session, topic, effects with { Position = position }),
            CancellationToken.None);
    }

    /// <summary>The events of an imported seat name the history of its former tables.</summary>
    private async Task<HashSet<string?>> ReadOriginsAsync(CancellationToken stop) =>
    [
        host.Origin,
        .. await host.Log.AskStoreAsync(() =>
                new TopicMarks(host.Log.Store, host.Log.Id).ReadAsync(TopicMarks.Origin, stop))
            .ConfigureAwait(false),
    ];

    private Task<T> UseAsync<T>(Func<SqlSession, long, T> use, CancellationToken stop) =>
        host.Log.AskStoreAsync(() => store.Writer.WithAsync(
            (session, topics) => use(session, topics.Get(host.Log.Id, host.Log.Id).Number), stop));
}
