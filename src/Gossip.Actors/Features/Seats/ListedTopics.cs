using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Follows the lists of topics of seats that have tables of their own.</summary>
internal sealed class ListedTopics(
    NodeFrame frame, SeatLease lease, SeatWatch watch, TopicAdministration administration,
    TopicLeaving leaving, LatestTopics latest)
    : SeatTopics(frame, administration, leaving, latest)
{
    public override async Task FollowAsync(CancellationToken stop)
    {
        foreach (var name in watch.View.List.Left.Where(name => !IsBeingLeft(name)))
        {
            await FollowLeaveAsync(name, stop).ConfigureAwait(false);
        }

        await JoinAllAsync(() => watch.View.FindWanted(Topics.Has), stop).ConfigureAwait(false);
    }

    /// <summary>A topic that stayed on the list of left ones would be deleted with its later
    /// messages.</summary>
    protected override Task PrepareJoinsAsync(TopicName[] names, CancellationToken stop) =>
        lease.Registry.RemoveLeftAsync(names, stop);

    /// <summary>If the topic is joined again, the vacant seats must be read again.</summary>
    protected override async Task<TopicRemoval> LeaveLastAsync(
        TopicRef topic, CancellationToken stop)
    {
        TopicName[] names = [topic.Name, .. Topics.CompanionsOf(topic.Id).Select(t => t.Name)];
        foreach (var seat in watch.View.Readings.Keys)
        {
            await Storage.DoAsync(_ => watch.ChangeReadingAsync(
                seat, read => read! with { Topics = read.Topics.Except(names) }, stop))
                .ConfigureAwait(false);
        }

        return await Leaving.LeaveAsync(topic, force: true, stop).ConfigureAwait(false);
    }

    protected override async Task AskOthersToLeaveAsync(TopicRef topic, CancellationToken stop)
    {
        // The others keep the request only while they see a seat that has the topic.
        var name = topic.Name;
        await watch.RefreshAsync(stop).ConfigureAwait(false);

        // The others would lose their subscriptions to a request that cannot succeed.
        var before = watch.View;
        if (before.FindHolders(name).Intersect(before.Frozen).FirstOrDefault() is { } away)
        {
            throw DescribeRefusal(name, $"the instance in seat {away.Id} has it, and is frozen.");
        }

        await lease.Registry.AddLeftAsync(name, stop).ConfigureAwait(false);
        for (var deadline = Node.Now.Elapsed + LeaveTimeout; ;)
        {
            await watch.RefreshAsync(readsAllTopics: true, stop).ConfigureAwait(false);
            var view = watch.View;
            if (view.FindHolders(name).FirstOrDefault(s => !view.IsVacant(s)) is not { } holder)
            {
                return;
            }

            if (!view.List.Left.Contains(name) || Node.Now.Elapsed > deadline)
            {
                await lease.Registry.RemoveLeftAsync([name], stop).ConfigureAwait(false);
                throw DescribeRefusal(
                    name,
                    $"the instance in seat {holder.Id} still uses it. Instances that have left it "
                    + "meanwhile fetch it again, but have lost their named subscriptions to it.");
            }

            await Task.Delay(SeatLease.RenewalInterval / 4, Node.Time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// A join removes the topic from the list first. So a topic that is joined here, and is on a
    /// list that was read afterwards, has not been joined again since it was left.
    /// </summary>
    private async Task FollowLeaveAsync(TopicName name, CancellationToken stop)
    {
        if (Topics.Find(name) is not { } topic)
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
                await LeaveLastAsync(topic, stop).ConfigureAwait(false);
            }
        }
        catch (GossipException e) when (e.Code is "topic-in-use" or "removal-refused")
        {
            await lease.Registry.RemoveLeftAsync([name], stop).ConfigureAwait(false);
            Node.Logger.TopicKept(name, e.Message);
        }
    }
}
