namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Keeps the <see cref="MemberHistory"/> in the store, and deletes the message ids and the members
/// that have expired.
/// </summary>
internal sealed class MessageIdUpkeep(
    NodeContext node, IMessageIdStore store, MemberHistory members, ConnectionTable connections,
    RetentionHolds holds, CarriedTopics topics, TopicConditions conditions)
{
    /// <summary>Soon enough for a node that is restarted often, and after its start.</summary>
    public static readonly TimeSpan FirstDelay = TimeSpan.FromMinutes(1);

    private readonly Dictionary<Did, long> _stored = [];

    /// <summary>Whether a topic is still arriving, and may bring the ids of old members.</summary>
    private bool IsCatchingUp => topics.All.Any(topic => conditions.LastReportOf(topic.Id).Condition
        is not (TopicCondition.Current or TopicCondition.WaitingForPolicy));

    /// <summary>Loads the history, and continues in the background until the node stops.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task BeginAsync(NodeJobs jobs, CancellationToken stop)
    {
        foreach (var (peer, seen) in await store.ReadMembersAsync(stop).ConfigureAwait(false))
        {
            _stored[peer] = seen;
            members.Restore(peer, seen);
        }

        jobs.Start(new("members", "The node cannot save its list of members", _ => SaveAsync())
        {
            NextChange = () => members.NextChange,
        });
        jobs.Start(new("message-ids", "The node cannot delete expired message ids", SweepAsync)
        {
            FirstDelay = FirstDelay,
            Interval = MemberHistory.RenewalInterval,
        });
    }

    private async Task SaveAsync()
    {
        var current = members.All;
        var changed = Array.FindAll(current, m => _stored.GetValueOrDefault(m.Key) != m.Value);
        if (changed.Length > 0)
        {
            await store.WriteMembersAsync(changed, CancellationToken.None).ConfigureAwait(false);
            Array.ForEach(changed, member => _stored[member.Key] = member.Value);
        }

        Did[] expired = [.. _stored.Keys.Except(current.Select(member => member.Key))];
        if (expired.Length > 0)
        {
            await store.DeleteMembersAsync(expired, CancellationToken.None).ConfigureAwait(false);
            Array.ForEach(expired, member => _stored.Remove(member));
        }
    }

    private async Task SweepAsync(CancellationToken stop)
    {
        var now = node.Now.UnixMilliseconds;
        foreach (var link in connections.All)
        {
            members.Renew(link.Peer, now);
        }

        var window = node.Options.Retention.MessageIdWindow;
        var earliest = node.Clock.ReadRecentClocks(window).Min();
        var windowStart = earliest - (long)window.TotalMilliseconds;
        var expiredBefore = holds.Shared is { } shared
            ? await shared.FindIdWindowStartAsync(earliest, stop).ConfigureAwait(false)
            : windowStart;
        await store.ExpireIdsAsync(expiredBefore, stop).ConfigureAwait(false);
        if (!IsCatchingUp)
        {
            var authors = await store.ReadIdAuthorsAsync(stop).ConfigureAwait(false);
            members.Expire(windowStart, authors);
        }
    }
}
