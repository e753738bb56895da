using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// Tells new members how old the entries are that they pull from this node. For that it keeps the
/// node's <see cref="Outages"/>, also across restarts. Thread-safe.
/// </summary>
internal sealed class AgeReports(NodeContext node, IEntryAgeStore? store)
{
    /// <summary>
    /// A broken link is noticed only after the idle timeout, and entries from this long before it
    /// broke may still have been on their way.
    /// </summary>
    private static readonly TimeSpan InTransit = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly HashSet<Link> _members = [];

    /// <summary>Each change waits for the one before it. The first one reads the store.</summary>
    private Task<Outages>? _outages;
    private ClockReading? _followed;
    private bool _awaitsFirstPull;

    /// <summary>Records that the node is alone, as it is after every start.</summary>
    public Task StartAsync() => ChangeAsync((outages, now) => outages.Begin(now));

    public void AddMember(Link link, bool isDialed)
    {
        lock (_gate)
        {
            if (_members.Add(link) && _members.Count == 1)
            {
                _awaitsFirstPull = !isDialed;
                _ = ChangeAsync((outages, now) => outages.End(now, isDialed));
            }
        }
    }

    public void RemoveLink(Link link)
    {
        lock (_gate)
        {
            if (_members.Remove(link) && _members.Count == 0)
            {
                var unsent = (long)(node.Options.Times.IdleTimeout + InTransit).TotalMilliseconds;
                _ = ChangeAsync((outages, now) => outages.Begin(now - unsent));
            }
        }
    }

    /// <summary>
    /// If the first member that pulls after a time alone is not new, the cluster went on without
    /// this node.
    /// </summary>
    public void NotePull(Link link, bool isFromNewNode)
    {
        lock (_gate)
        {
            if (_awaitsFirstPull && _members.Contains(link))
            {
                _awaitsFirstPull = false;
                _ = ChangeAsync((outages, _) => outages.Decide(wasOutage: !isFromNewNode));
            }
        }
    }

    /// <summary>Records that the store's times agree with this reading of the clock.</summary>
    /// <param name="reading">The reading.</param>
    /// <param name="leap">How the store has moved its times for that.</param>
    public void NoteFollowed(ClockReading reading, ClockLeap leap)
    {
        lock (_gate)
        {
            if (leap.ForEntries is (not 0 and var by, var first, var last))
            {
                _ = ChangeAsync((outages, _) => outages.Shift(by, first, last));
            }

            _followed = reading;
        }
    }

    /// <summary>Adds the ages to a page, unless they are unknown or the clock is in doubt.
    /// </summary>
    public async Task<GossipMessage.PullResponse> AddAgesAsync(GossipMessage.PullResponse page)
    {
        var now = node.Now;
        if (store is null || OutagesAt(now) is not { } pending || page.Entries.IsEmpty)
        {
            return page;
        }

        var outages = await pending.ConfigureAwait(false);
        return await PageAges.AddAsync(
                store, page, entry => outages.AgeOf(entry, now.UnixMilliseconds), node.Stopping)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the answer to <see cref="Effect.ServePull.WantsStartsWithin"/>. It is empty if the
    /// ages are unknown or the clock is in doubt.
    /// </summary>
    public async Task<ImmutableArray<Dot>> FindStartsAsync(Effect.ServePull asked)
    {
        var now = node.Now;
        if (store is null || OutagesAt(now) is not { } pending)
        {
            return [];
        }

        var outages = await pending.ConfigureAwait(false);
        var reader = new HistoryStartReader(
            store, asked.Topic, entry => outages.AgeOf(entry, now.UnixMilliseconds));
        var starts = await reader.ReadAsync(asked.WantsStartsWithin, node.Stopping)
            .ConfigureAwait(false);
        return
        [
            .. starts.Where(start => !asked.NeedsOwnLogsCopied || start.Log.Author != node.Self.Did)
                .Take(HistorySkipping.StartsMax),
        ];
    }

    /// <summary>Returns null while the store's times may disagree with the clock.</summary>
    private Task<Outages>? OutagesAt(ClockReading now)
    {
        lock (_gate)
        {
            return _followed is { } then && !ClockCheck.HasJumped(then, now) ? _outages : null;
        }
    }

    private Task<Outages> ChangeAsync(Func<Outages, long, Outages> change)
    {
        lock (_gate)
        {
            var now = node.Now.UnixMilliseconds;
            return _outages = SaveAsync(_outages, outages => change(outages, now));
        }
    }

    private async Task<Outages> SaveAsync(Task<Outages>? earlier, Func<Outages, Outages> change)
    {
        var before = earlier is null ? Outages.None : await earlier.ConfigureAwait(false);
        try
        {
            if (store is not null && earlier is null)
            {
                before = Outages.Parse(await store.ReadOutagesAsync(default).ConfigureAwait(false));
            }

            if (store is not null && change(before) is var after && after != before)
            {
                await store.WriteOutagesAsync(after.Text, default).ConfigureAwait(false);
            }
        }
        catch (StoreException)
        {
            // The store reports its own faults, and the next change writes everything again.
        }

        return change(before);
    }
}
