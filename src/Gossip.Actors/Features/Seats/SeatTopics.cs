using System.Collections.Concurrent;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>Gives all seats of an application the same durable topics.</summary>
internal sealed class SeatTopics(
    NodeContext node, SeatLease lease, SeatWatch watch, StoreAccess storage, NodeFacts facts,
    CarriedTopics topics, TopicAdministration administration, TopicLeaving leaving,
    LatestTopics latest)
{
    /// <summary>Fewer topics are joined in a moment, and need no log line.</summary>
    private const int LoggedJoinsMin = 100;

    /// <summary>A running instance follows within two renewals, unless it is stalled.</summary>
    private static readonly TimeSpan LeaveTimeout = SeatList.SilenceWaitMax;

    /// <summary>The topics that callers are leaving, which must not be joined again meanwhile.
    /// </summary>
    private readonly ConcurrentDictionary<TopicName, bool> _beingLeft = new();

    /// <summary>An operator who makes one of these an ordinary topic is not overruled.</summary>
    private readonly ConcurrentDictionary<TopicName, bool> _wereLatest = new();

    /// <summary>Leaves the topics that the application has left, and joins its others.</summary>
    /// <exception cref="GossipException">topics-too-many, store-…, stopped.</exception>
    public async Task FollowAsync(CancellationToken stop)
    {
        foreach (var name in watch.View.List.Left.Where(name => !_beingLeft.ContainsKey(name)))
        {
            await FollowLeaveAsync(name, stop).ConfigureAwait(false);
        }

        if (await JoinWantedAsync(stop).ConfigureAwait(false))
        {
            // A companion is wanted only when its source has been joined.
            await JoinWantedAsync(stop).ConfigureAwait(false);
        }
    }

    /// <summary>Leaves a topic after the other running instances, which can refuse.</summary>
    /// <exception cref="GossipException">See <see cref="TopicLeaving.LeaveAsync"/>.</exception>
    public async Task<TopicRemoval> LeaveAsync(TopicRef topic, bool force, CancellationToken stop)
    {
        if (topic.Name.IsInMemory)
        {
            return await leaving.LeaveAsync(topic, force, stop).ConfigureAwait(false);
        }

        if (!force)
        {
            throw new GossipException(
                "force-required",
                $"Topic '{topic.Name}' was not left, because that deletes it in all seats of the "
                + "application. To accept this, repeat with --force (force=true in the HTTP API "
                + "and the library).");
        }

        _beingLeft[topic.Name] = true;
        try
        {
            await leaving.CheckAsync(topic, force, stop).ConfigureAwait(false);
            await storage.DoAsync(_ => AskOthersToLeaveAsync(topic.Name, stop))
                .ConfigureAwait(false);
            return await LeaveHereAsync(topic, stop).ConfigureAwait(false);
        }
        finally
        {
            _beingLeft.TryRemove(topic.Name, out _);
        }
    }

    /// <summary>Returns whether any topic was new. A failure does not keep out the others.
    /// </summary>
    private async Task<bool> JoinWantedAsync(CancellationToken stop)
    {
        var isNew = watch.View.FindWanted(topics.Has)
            .OrderBy(wanted => wanted.Latest is null).DistinctBy(wanted => wanted.Name)
            .ToLookup(wanted => topics.Find(wanted.Name) is null);
        SeatTopic[] missing = [.. isNew[true]];
        if (missing.Length >= LoggedJoinsMin)
        {
            node.Logger.JoiningTopics(0, missing.Length);
        }

        List<Task> joins = [];
        await administration.StartManyAsync(missing, JoinSomeAsync, node.Logger.JoiningTopics, stop)
            .ConfigureAwait(false);
        var all = isNew[false].Select(wanted => JoinAsync(wanted, stop)).Concat(joins);
        await Attempts.RunEachAsync(all, join => join).ConfigureAwait(false);
        return missing.Length > 0;

        // A topic that stayed on the list of left ones would be deleted with its later messages.
        async Task JoinSomeAsync(SeatTopic[] some)
        {
            TopicName[] names =
                [.. some.Select(topic => topic.Name).Where(name => !_beingLeft.ContainsKey(name))];
            await lease.Registry.RemoveLeftAsync(names, stop).ConfigureAwait(false);
            await Task.WhenAll(some.Select(BeginJoin)).ConfigureAwait(false);
        }

        Task BeginJoin(SeatTopic wanted)
        {
            joins.Add(JoinAsync(wanted, stop));
            return Attempts.CatchAsync(joins[^1]);
        }
    }

    private async Task JoinAsync(SeatTopic wanted, CancellationToken stop)
    {
        var topic = TopicRef.Public(wanted.Name);
        if (_beingLeft.ContainsKey(topic.Name))
        {
            return;
        }

        if (!topics.Has(topic.Id))
        {
            _wereLatest.TryRemove(topic.Name, out _);
            await administration.JoinFollowedAsync(topic, stop).ConfigureAwait(false);
            if (CompanionTopics.SourceOfSchedules(topic.Name) is { } source)
            {
                facts.OfferedSchedules.Writer.TryWrite(source);
            }
        }

        // Otherwise retention would delete values that are old, but still the latest.
        if (wanted.Latest is { } options && latest.Find(topic.Id) is null
            && !_wereLatest.ContainsKey(topic.Name))
        {
            await latest.OpenAsync(topic, LatestMarks.ParseOptions(options), stop)
                .ConfigureAwait(false);
        }

        if (latest.Find(topic.Id) is not null)
        {
            _wereLatest[topic.Name] = true;
        }
    }

    /// <summary>
    /// A join removes the topic from the list first. So a topic that is joined here, and is on a
    /// list that was read afterwards, has not been joined again since it was left.
    /// </summary>
    private async Task FollowLeaveAsync(TopicName name, CancellationToken stop)
    {
        if (topics.Find(name) is not { } topic)
        {
            if (!watch.View.FindHolders(name).Any())
            {
                await lease.Registry.RemoveLeftAsync([name], stop).ConfigureAwait(false);
            }

            return;
        }

        try
        {
            if ((await lease.RefreshAsync(stop).ConfigureAwait(false)).Left.Contains(name))
            {
                await LeaveHereAsync(topic, stop).ConfigureAwait(false);
            }
        }
        catch (GossipException e) when (e.Code is "topic-in-use" or "removal-refused")
        {
            await lease.Registry.RemoveLeftAsync([name], stop).ConfigureAwait(false);
            node.Logger.TopicKept(name, e.Message);
        }
    }

    /// <summary>If the topic is joined again, the vacant seats must be read again.</summary>
    private async Task<TopicRemoval> LeaveHereAsync(TopicRef topic, CancellationToken stop)
    {
        TopicName[] names = [topic.Name, .. topics.CompanionsOf(topic.Id).Select(t => t.Name)];
        foreach (var seat in watch.View.Readings.Keys)
        {
            await storage.DoAsync(_ => watch.ChangeReadingAsync(
                seat, read => read! with { Topics = read.Topics.Except(names) }, stop))
                .ConfigureAwait(false);
        }

        return await leaving.LeaveAsync(topic, force: true, stop).ConfigureAwait(false);
    }

    /// <exception cref="StoreException">The database cannot be read.</exception>
    private async Task AskOthersToLeaveAsync(TopicName topic, CancellationToken stop)
    {
        // The others keep the request only while they see a seat that has the topic.
        await watch.RefreshAsync(stop).ConfigureAwait(false);
        await lease.Registry.AddLeftAsync(topic, stop).ConfigureAwait(false);
        for (var deadline = node.Now.Elapsed + LeaveTimeout; ;)
        {
            await watch.RefreshAsync(readsAllTopics: true, stop).ConfigureAwait(false);
            var view = watch.View;
            if (view.FindHolders(topic).FirstOrDefault(s => !view.IsVacant(s)) is not { } holder)
            {
                return;
            }

            if (!view.List.Left.Contains(topic) || node.Now.Elapsed > deadline)
            {
                await lease.Registry.RemoveLeftAsync([topic], stop).ConfigureAwait(false);
                throw new GossipException(
                    "topic-in-use",
                    $"Topic '{topic}' was not left, because the instance in seat {holder.Id} still "
                    + "uses it. Instances that have left it meanwhile fetch it again, but have "
                    + "lost their named subscriptions to it.");
            }

            await Task.Delay(SeatLease.RenewalInterval / 4, node.Time, stop).ConfigureAwait(false);
        }
    }
}
