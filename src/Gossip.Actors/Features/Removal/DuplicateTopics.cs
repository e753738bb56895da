using System.Collections.Concurrent;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.Withdrawals;

namespace Gossip.Actors.Features.Removal;

/// <summary>
/// Merges a topic that a restored owner has founded twice. The first one, which peers still hold,
/// gets the members of the second and then its name. The second is kept under another name, and its
/// messages are copied. Each step follows from the names in the store, so a restart continues it.
/// </summary>
internal sealed class DuplicateTopics(
    NodeContext node, StoreAccess storage, CarriedTopics topics, NodeFacts facts,
    TopicAdministration administration, TopicLeaving leaving, LatestTopics latest,
    MessageForwarder forwarder, HubTopics hub)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The second topics that cannot give up their name while the node runs.</summary>
    private readonly ConcurrentDictionary<TopicId, bool> _inUse = new();

    public Job Job => new Job(
        "duplicate-topics", "The node cannot merge two topics with one name", RunAsync)
    {
        Area = ProblemArea.Topic,
    };

    /// <summary>Renames the topics that were in use. Call it before any topic is started.</summary>
    /// <exception cref="StoreException">The store cannot be used.</exception>
    public async Task RenameStoredAsync(CancellationToken stop)
    {
        var stored = await storage.Store.TopicsAsync(stop).ConfigureAwait(false);
        foreach (var first in stored.Where(topic => TopicAliases.IsReturned(topic.Name)))
        {
            if (TopicAliases.FindPartner(first, stored) is { } second
                && await storage.Store.FindReaderAsync(first.Id, TopicMarks.Returned, stop)
                    .ConfigureAwait(false) is not null)
            {
                await storage.Features.TopicRemoval!.RenameAsync(NamesAfter(first, second), stop)
                    .ConfigureAwait(false);
                LogReplaced(first, second);
            }
        }
    }

    public IEnumerable<NodeProblem> FindProblems() => FindMerges().Concat(FindLeftBehind());

    private static TopicRef[] NamesAfter(TopicRef first, TopicRef second) =>
        [TopicAliases.ForReplaced(second, first), new(first.Id, second.Name)];

    /// <summary>What a member may do. An owner by succession has been appointed as a successor.
    /// </summary>
    private static (Did, MemberRight?, long) RightOf(MemberView member) => member.Granted switch
    {
        MemberRight.OwnerBySuccession => (member.Did, MemberRight.Successor, 0),
        MemberRight.Checkpointer => (member.Did, MemberRight.Writer, member.EntriesMax),
        var right => (member.Did, right, member.EntriesMax),
    };

    /// <summary>Finds the peers that still use the second topic, and so get no new messages.
    /// </summary>
    private IEnumerable<NodeProblem> FindLeftBehind() =>
        from topic in topics.Joined
        where TopicAliases.IsReplaced(topic.Name)
        let first = TopicAliases.FindPartner(new(topic.Id, topic.Name), topics.All)
        where first is not null
        from peer in PeersOf(topic.Id).Except(PeersOf(first.Value.Id))
        select new NodeProblem(
            NodeProblemCodes.TopicDuplicated,
            $"Topic '{first.Value.Name}' was founded twice. The node {peer} has only the second "
            + "one, so it gets no new messages.",
            "If this lasts, upgrade that node and list the owner in its join-offers-from, or let "
            + "it leave the topic and join it again by its present reference.")
        {
            Topic = first.Value.Name.Value,
            Subject = $"{peer}",
            Area = ProblemArea.Topic,
        };

    private IEnumerable<Did> PeersOf(TopicId topic) =>
        facts.HoldingsOf(topic)?.Copies.Select(copy => copy.Did) ?? [];

    private IEnumerable<NodeProblem> FindMerges() =>
        from topic in topics.Joined
        where TopicAliases.IsReturned(topic.Name)
        let second = TopicAliases.FindPartner(new(topic.Id, topic.Name), topics.All)
        where second is not null
        select new NodeProblem(
            NodeProblemCodes.TopicDuplicated,
            $"Topic '{second.Value.Name}' was founded twice. This node is merging the two, and "
            + "until then exchanges no messages with the nodes that have the first one.",
            _inUse.ContainsKey(second.Value.Id)
                ? "Restart this node, because a consumer is using the topic."
                : "Keep those nodes and the topic's owner connected.")
        {
            Topic = second.Value.Name.Value,
            Subject = "merge",
            Area = ProblemArea.Topic,
        };

    private async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            var joined = topics.NextJoin;
            var aliases = topics.Joined.Select(topic => new TopicRef(topic.Id, topic.Name))
                .Where(t => TopicAliases.IsReturned(t.Name) || TopicAliases.IsReplaced(t.Name))
                .ToList();
            foreach (var alias in aliases)
            {
                if (TopicAliases.FindPartner(alias, topics.All) is { } partner)
                {
                    var step = TopicAliases.IsReturned(alias.Name)
                        ? RestoreNameAsync(alias, partner, stop)
                        : ForwardAsync(alias, partner, stop);
                    await step.ConfigureAwait(false);
                }
            }

            await (aliases.Count == 0 ? joined.WaitAsync(stop) : Task.CompletedTask)
                .ConfigureAwait(false);
            await Task.Delay(Interval, node.Time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Gives the first topic the members of the second, and its name back unless that is in use.
    /// A member of only the first topic may have been removed after the backup, so it must not get
    /// new messages. It is revoked after the catch-up, so that its earlier messages stay.
    /// </summary>
    private async Task RestoreNameAsync(TopicRef first, TopicRef second, CancellationToken stop)
    {
        await AddMembersAsync(first, second, stop).ConfigureAwait(false);
        var hasCaughtUp = _inUse.ContainsKey(second.Id)
            || facts.HoldingsOf(first.Id)?.Copies.Any(copy => copy.FetchedAsOf is not null) == true;
        var hasRightMembers = hasCaughtUp && (HasOwnerMovedOn(first, second)
            || await TryRevokeOthersAsync(first, second, stop).ConfigureAwait(false));
        if (!hasRightMembers || _inUse.ContainsKey(second.Id))
        {
            return;
        }

        // The readers of a site's values follow the name to the first topic.
        var isValues = hub.IsValues(second.Name);
        if (isValues && facts.Policies.Of(first.Id) is { MayGovern: true })
        {
            await CopyValuesAsync(second, first, stop).ConfigureAwait(false);
        }

        await storage
            .DoAsync(store => store.WriteReaderAsync(first.Id, new(TopicMarks.Returned, 0), stop))
            .ConfigureAwait(false);
        if ((latest.Find(second.Id) is not null && !isValues)
            || !await TryRenameAsync().ConfigureAwait(false))
        {
            _inUse[second.Id] = true;
        }

        async Task<bool> TryRenameAsync()
        {
            try
            {
                await leaving.RenameAsync(NamesAfter(first, second), stop).ConfigureAwait(false);
                LogReplaced(first, second);
                return true;
            }
            catch (GossipException e) when (e.Code == GossipErrorCodes.TopicInUse)
            {
                return false;
            }
        }
    }

    /// <summary>The copies of messages lack the writes that are old, or only in a snapshot.
    /// </summary>
    private async Task CopyValuesAsync(TopicRef second, TopicRef first, CancellationToken stop)
    {
        if (latest.Find(second.Id) is { } values)
        {
            await values.Follower.CatchUpAsync(stop).ConfigureAwait(false);
            await forwarder.ForwardAsync(values.View.ListWinners(), first, stop)
                .ConfigureAwait(false);
        }
    }

    /// <summary>A node that is removed from the first topic must lose the second too.</summary>
    private async Task ForwardAsync(TopicRef second, TopicRef first, CancellationToken stop)
    {
        await TryRevokeOthersAsync(second, first, stop).ConfigureAwait(false);
        if (facts.Policies.Of(first.Id) is { MayWrite: true })
        {
            await forwarder.ForwardAsync(second, first, stop).ConfigureAwait(false);
        }
    }

    private async Task AddMembersAsync(TopicRef first, TopicRef second, CancellationToken stop)
    {
        var present = MembersOf(first);
        var mayGovern = facts.Policies.Of(first.Id)?.MayGovern == true;
        foreach (var member in mayGovern ? MembersOf(second) : [])
        {
            PolicyCommand? command = present.Find(other => Includes(other, member)) switch
            {
                { IsUnconfirmed: true } => new PolicyCommand.Confirm(member.Did),
                not null => null,
                null when member.Granted is MemberRight.Successor =>
                    new PolicyCommand.Appoint(member.Did, PolicyRole.Successor),
                null when member.Granted is MemberRight.Delegate =>
                    new PolicyCommand.Appoint(member.Did, PolicyRole.Delegate),
                null => new PolicyCommand.Invite(
                    member.Did, member.Granted != MemberRight.Reader, member.EntriesMax,
                    member.Address),
            };
            if (command is not null)
            {
                await administration.GovernAsync(first.Name, command, stop).ConfigureAwait(false);
            }
        }

        // An invitation with another right is revoked first.
        static bool Includes(MemberView held, MemberView wanted) => held.Did == wanted.Did
            && (RightOf(held) == RightOf(wanted) || !(held.IsAppointed || wanted.IsAppointed));
    }

    /// <summary>Returns whether the topic had no members or rights that the other lacks.</summary>
    private async Task<bool> TryRevokeOthersAsync(
        TopicRef topic, TopicRef other, CancellationToken stop)
    {
        if (facts.Policies.Of(other.Id)?.Owner is not { } owner)
        {
            return false;
        }

        var others = FindOthers(topic, other, owner);
        foreach (var did in facts.Policies.Of(topic.Id)?.Owner == node.Self.Did ? others : [])
        {
            await administration.GovernAsync(topic.Name, new PolicyCommand.Revoke(did), stop)
                .ConfigureAwait(false);
        }

        return others.Count == 0;
    }

    /// <summary>
    /// After its own merge, the owner invites nodes only to the first topic. A node that merges
    /// later must not wait for their revocation. If it is one of them, it cannot compare at all,
    /// because it no longer gets the policy of the second topic.
    /// </summary>
    private bool HasOwnerMovedOn(TopicRef first, TopicRef second)
    {
        var self = node.Self.Did;
        if (facts.Policies.Of(second.Id)?.Owner is not { } owner || owner == self
            || facts.Policies.Of(first.Id)?.Owner == self)
        {
            return false;
        }

        var foundedAt = topics.ReportOf(second.Id).Policy
            .FirstOrDefault(entry => entry.Header.IsFounding)?.Header.Time;
        var invitedSince = topics.ReportOf(first.Id).Policy
            .Where(entry => entry.Header.Statement is null && entry.Header.Time > foundedAt)
            .Select(entry => PolicyEntry.Of(entry).Grantee).ToHashSet();
        var others = FindOthers(first, second, owner);
        return others.Contains(self)
            ? invitedSince.Contains(self)
            : others.TrueForAll(invitedSince.Contains);
    }

    private List<Did> FindOthers(TopicRef topic, TopicRef other, Did owner) =>
    [
        .. MembersOf(topic).ExceptBy(MembersOf(other).Select(RightOf), RightOf)
            .Select(member => member.Did).Where(did => did != owner).Distinct(),
    ];

    private List<MemberView> MembersOf(TopicRef topic) =>
        [.. facts.Policies.Of(topic.Id)?.Members ?? []];

    private void LogReplaced(TopicRef first, TopicRef second) =>
        node.Logger.TopicReplaced(second.Name, TopicAliases.ForReplaced(second, first).Name);
}
