using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Topics;
using static Gossip.Mqtt.Upkeep.SharedGapStore;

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
    private readonly SharedGapStore _gaps = new(context, messages, clientsTopic.Values);

    /// <summary>For each gap, the starts of members that need nothing more from it.</summary>
    private readonly Dictionary<SharedGap, HashSet<string>> _satisfied = [];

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
                || HasWorkerElsewhere(group)
                || await CoversAsync(progress, start, stop).ConfigureAwait(false))
            {
                return;
            }

            await _gaps.AddAsync(new(progress, start, filter), stop).ConfigureAwait(false);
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
        var entries = await _gaps.ListAsync(SharedGap.KeyPrefix, stop).ConfigureAwait(false);
        var rests = entries.Select(entry => entry.Gap.RestUnder(FindReset(entry.Gap.Filter)));
        _satisfied.Keys.Except(rests).ToList().ForEach(gap => _satisfied.Remove(gap));
        if (entries.Count == 0)
        {
            return;
        }

        var starts = directory.Resumable.SelectMany(record => record.Subscriptions)
            .Where(subscription => subscription.IsShared)
            .ToLookup(subscription => subscription.Filter, subscription => subscription.GroupStart);
        foreach (var ofGroup in entries.GroupBy(entry => entry.Gap.Filter))
        {
            await RepairAsync(ofGroup, [.. starts[ofGroup.Key]], stop).ConfigureAwait(false);
        }
    }

    /// <summary>One reset serves all gaps of a group, because a second would replace it.</summary>
    private async Task RepairAsync(
        IGrouping<string, Entry> entries, HashSet<string> starts, CancellationToken stop)
    {
        var reset = FindReset(entries.Key);
        var needs = new Dictionary<Entry, ResolvedStart>();
        foreach (var entry in entries)
        {
            var rest = entry.Gap.RestUnder(reset);
            if (await FindNeedAsync(rest, starts, stop).ConfigureAwait(false) is { } need)
            {
                needs[entry] = need;
            }
        }

        if (needs.Count > 0)
        {
            await TakeBackAsync(entries, needs, reset, stop).ConfigureAwait(false);
        }
        else if (peers.MayDeleteUnused())
        {
            // Until now, a reset by an unreachable node could have replaced a take-back.
            foreach (var entry in entries.Where(e => reset is null || e.Gap.Reset == reset))
            {
                var rest = entry.Gap.RestUnder(reset);
                var isSpent = reset is null
                    || await CoversAsync(rest.From, rest.To, stop).ConfigureAwait(false);
                await _gaps.ReplaceAsync(entry, isSpent ? null : rest, stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns the place before the first skipped message that a member needs.</summary>
    private async Task<ResolvedStart?> FindNeedAsync(
        SharedGap gap, HashSet<string> starts, CancellationToken stop)
    {
        var needs = new List<ResolvedStart>();
        foreach (var cursor in starts.Except(_satisfied.GetValueOrDefault(gap, [])))
        {
            if (!await CoversAsync(cursor, gap.To, stop).ConfigureAwait(false)
                && !await CoversAsync(gap.From, gap.To, stop).ConfigureAwait(false))
            {
                var from = await _gaps.ResolveAsync(gap.From, stop).ConfigureAwait(false);
                var member = await _gaps.ResolveAsync(cursor, stop).ConfigureAwait(false);
                needs.Add(new[] { from, member }.MaxBy(OrderOf)!);
            }
        }

        _satisfied[gap] = needs.Count == 0 ? starts : [];
        return needs.MinBy(OrderOf);
    }

    /// <summary>Moves the group back, and notes in its gaps which reset has done that.</summary>
    private async Task TakeBackAsync(
        IGrouping<string, Entry> entries, Dictionary<Entry, ResolvedStart> needs, string? replaced,
        CancellationToken stop)
    {
        var group = SharedGroup.Of(entries.Key).Name;
        var (earliest, needed) = needs.MinBy(need => OrderOf(need.Value));
        var progress = await Groups.GetCursorAsync(Topic, group, stop).ConfigureAwait(false);
        var current = progress is null
            ? needed
            : await _gaps.ResolveAsync(progress, stop).ConfigureAwait(false);
        var isUndisturbed = FindReset(entries.Key) == replaced;

        // A cursor can also cover later messages that another member needs, but a position cannot.
        var place = new[] { needed, current }.MinBy(OrderOf)!.FromPosition;
        await Groups.ResetAsync(Topic, group, place, stop).ConfigureAwait(false);
        var reset = FindReset(entries.Key);
        progress = await Groups.GetCursorAsync(Topic, group, stop).ConfigureAwait(false);
        if (!isUndisturbed || reset is null || progress is null
            || await CoversAsync(progress, earliest.Gap.To, stop).ConfigureAwait(false))
        {
            // Another reset may have come between, so the next repair tries again.
            return;
        }

        var start = await messages.ResolveAsync(place, stop).ConfigureAwait(false);
        var backTo = await start.GetCursorAsync(stop).ConfigureAwait(false);
        foreach (var entry in entries.Where(e => needs.ContainsKey(e) || e.Gap.Reset == replaced))
        {
            var gap = needs.ContainsKey(entry) ? entry.Gap with { BackTo = backTo } : entry.Gap;
            await _gaps.ReplaceAsync(entry, gap with { Reset = reset }, stop).ConfigureAwait(false);
        }
    }

    private string? FindReset(string filter) =>
        GroupStates.GetResetToken(Groups, Topic, SharedGroup.Of(filter).Name);

    /// <summary>A new group would take over the progress of the keyed one.</summary>
    private async Task<string?> FindProgressAsync(SharedGroup group, CancellationToken stop) =>
        await Groups.GetCursorAsync(Topic, group.Name, stop).ConfigureAwait(false)
        ?? await Groups.GetCursorAsync(Topic, group.KeyedName, stop).ConfigureAwait(false);

    /// <summary>Only its node's worker shows a member that has no persistent session.</summary>
    private bool HasWorkerElsewhere(SharedGroup group) =>
        (Groups.Find(Topic, group.Name)?.Workers ?? []).Any(one => !GroupStates.IsLeaving(one));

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

    private async Task<bool> CoversAsync(string cursor, string other, CancellationToken stop)
    {
        var start = await _gaps.ResolveAsync(cursor, stop).ConfigureAwait(false);
        var end = await _gaps.ResolveAsync(other, stop).ConfigureAwait(false);
        return await SharedReading.CoversAsync(start, end, stop).ConfigureAwait(false);
    }
}
