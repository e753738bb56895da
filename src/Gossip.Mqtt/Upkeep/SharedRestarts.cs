using Gossip.Actors;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Makes the group of a shared subscription that has ended skip to its next subscriber. A node can
/// never be sure that it knows all sessions, so it first stores a <see cref="SharedGap"/>. If a
/// session turns up that needs the skipped messages, any node takes the group back.
/// </summary>
internal sealed class SharedRestarts(
    ListenerContext context, MessageStore messages, ListenerTopic clientsTopic, SessionStore store,
    SessionDirectory directory, PeerWatch peers)
{
    /// <summary>For each gap, the starts of members that need nothing more from it.</summary>
    private Dictionary<SharedGap, HashSet<string>> _satisfied = [];

    private ConsumerGroups Groups => context.Node.Groups;

    private string Topic => context.Options.Topic;

    /// <summary>
    /// Prepares the group for a new subscriber, while this node has no worker in it. After a
    /// failure, the group continues where it was, which loses nothing.
    /// </summary>
    public async Task RestartIfEndedAsync(
        ClientKey client, ClientSubscription subscription, CancellationToken stop)
    {
        var (filter, start) = (subscription.Filter, subscription.GroupStart);
        var group = SharedGroup.Of(filter);
        try
        {
            if (await FindProgressAsync(group, stop).ConfigureAwait(false) is not { } progress
                || await HasStoredMemberAsync(filter, client, stop).ConfigureAwait(false)
                || HasWorkerElsewhere(group))
            {
                return;
            }

            // One key for each listener bounds the number of gaps.
            var key = $"{SharedGap.KeyPrefix}{group.Hash}/{context.Id:x16}";
            var stored = await clientsTopic.Values.GetAsync(key, stop).ConfigureAwait(false);
            var earlier = stored is null ? null : SharedGap.TryDecode(stored.Value);
            await SaveAsync(key, new(earlier?.From ?? progress, start, filter), stop)
                .ConfigureAwait(false);
            await Groups.ResetAsync(Topic, group.Name, StartAt.After(start), stop)
                .ConfigureAwait(false);
        }
        catch (GossipException e)
        {
            context.Reports.Logger.SharedNotRestarted(client, e.Message);
        }
    }

    /// <summary>Hands out skipped messages after all if a stored session needs them.</summary>
    public async Task RepairAsync(CancellationToken stop)
    {
        var values = await clientsTopic.Values
            .ListAsync(SharedGap.KeyPrefix, cancellationToken: stop).ConfigureAwait(false);
        if (values.Count == 0)
        {
            _satisfied.Clear();
            return;
        }

        var starts = directory.Resumable.SelectMany(record => record.Subscriptions)
            .Where(subscription => subscription.IsShared)
            .ToLookup(subscription => subscription.Filter, subscription => subscription.GroupStart);
        var satisfied = new Dictionary<SharedGap, HashSet<string>>();
        foreach (var value in values)
        {
            if (SharedGap.TryDecode(value.Value) is { } gap)
            {
                var members = starts[gap.Filter].ToHashSet();
                var unseen = members.Except(_satisfied.GetValueOrDefault(gap, []));
                await RepairAsync(value.Key, gap, unseen, stop).ConfigureAwait(false);
                satisfied[gap] = members;
            }
        }

        _satisfied = satisfied;
    }

    private static (long, int) OrderOf(ResolvedStart start) =>
        (start.Position.Position, start.Position.Index);

    private async Task RepairAsync(
        string key, SharedGap gap, IEnumerable<string> starts, CancellationToken stop)
    {
        var group = SharedGroup.Of(gap.Filter);
        var progress = await Groups.GetCursorAsync(Topic, group.Name, stop).ConfigureAwait(false);
        if (await FindEarliestInNeedAsync(gap, starts, stop).ConfigureAwait(false) is { } member)
        {
            await TakeBackAsync(key, gap, member, progress, stop).ConfigureAwait(false);
        }
        else if (progress is null && !peers.MayLackRecords())
        {
            await clientsTopic.Values.DeleteAsync(key, null, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the earliest of the starts that precede a skipped message.</summary>
    private async Task<ResolvedStart?> FindEarliestInNeedAsync(
        SharedGap gap, IEnumerable<string> starts, CancellationToken stop)
    {
        var inNeed = new List<ResolvedStart>();
        foreach (var cursor in starts.Where(cursor => cursor != gap.To))
        {
            var end = await ResolveAsync(gap.To, stop).ConfigureAwait(false);
            var start = await ResolveAsync(cursor, stop).ConfigureAwait(false);
            if (!await start.CoversAsync(end, stop).ConfigureAwait(false))
            {
                inNeed.Add(start);
            }
        }

        return inNeed.MinBy(OrderOf);
    }

    /// <summary>Moves the group back to the first skipped message that a member needs.</summary>
    private async Task TakeBackAsync(
        string key, SharedGap gap, ResolvedStart member, string? progress, CancellationToken stop)
    {
        var from = await ResolveAsync(gap.From, stop).ConfigureAwait(false);
        var needed = new[] { from, member }.MaxBy(OrderOf)!;
        var current = progress is null
            ? needed
            : await ResolveAsync(progress, stop).ConfigureAwait(false);

        // A cursor can also cover later messages that another member needs, but a position cannot.
        var place = new[] { needed, current }.MinBy(OrderOf)!.FromPosition;
        await Groups.ResetAsync(Topic, SharedGroup.Of(gap.Filter).Name, place, stop)
            .ConfigureAwait(false);
        if (needed == from)
        {
            await clientsTopic.Values.DeleteAsync(key, null, stop).ConfigureAwait(false);
            return;
        }

        var rest = await messages.ResolveAsync(place, stop).ConfigureAwait(false);
        var to = await rest.GetCursorAsync(stop).ConfigureAwait(false);
        await SaveAsync(key, gap with { To = to }, stop).ConfigureAwait(false);
    }

    /// <summary>A new group would take over the progress of the keyed one.</summary>
    private async Task<string?> FindProgressAsync(SharedGroup group, CancellationToken stop) =>
        await Groups.GetCursorAsync(Topic, group.Name, stop).ConfigureAwait(false)
        ?? await Groups.GetCursorAsync(Topic, group.KeyedName, stop).ConfigureAwait(false);

    /// <summary>Only its node's worker shows a member that has no persistent session.</summary>
    private bool HasWorkerElsewhere(SharedGroup group) => new[] { group.Name, group.KeyedName }
        .SelectMany(name => Groups.Find(Topic, name)?.Workers ?? [])
        .Any(worker => !SharedGroup.IsLeaving(worker));

    /// <summary>Reads the records again, because the directory follows them with a delay.</summary>
    private async Task<bool> HasStoredMemberAsync(
        string filter, ClientKey subscriber, CancellationToken stop)
    {
        foreach (var known in directory.Resumable.Where(r => r.Client != subscriber && IsMember(r)))
        {
            var stored = await store.FindAsync(known.Client, stop).ConfigureAwait(false);
            if (stored is not null && IsMember(stored))
            {
                return true;
            }
        }

        return false;

        bool IsMember(SessionRecord record) => record.CanResumeAt(context.ExpiredBy)
            && record.Subscriptions.Any(subscription => subscription.Filter == filter);
    }

    /// <summary>A gap is of no use after retention has deleted its messages.</summary>
    private Task<PublishReceipt> SaveAsync(string key, SharedGap gap, CancellationToken stop) =>
        clientsTopic.Values
            .PutAsync(key, gap.Encode(), new() { TimeToLive = context.Options.Keep }, stop);

    private async Task<ResolvedStart> ResolveAsync(string cursor, CancellationToken stop)
    {
        try
        {
            return await messages.ResolveAsync(StartAt.After(cursor), stop).ConfigureAwait(false);
        }
        catch (GossipException e) when (MessageStore.IsUnusableCursor(e))
        {
            return await messages.ResolveAsync(StartAt.Beginning, stop).ConfigureAwait(false);
        }
    }
}
