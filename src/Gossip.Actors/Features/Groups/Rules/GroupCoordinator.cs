using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Formats;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// The state machine of all consumer groups on a node; see README.md, "Consumer groups". Without
/// groups it only remembers which peers replicate which topics: it has no timer and sends nothing.
/// </summary>
internal sealed class GroupCoordinator(LocalNode self, ISigner signer, Func<ulong> draw)
    : IStateMachine
{
    /// <summary>Each group has a dead-letter topic, and a node has a limit on topics.</summary>
    public const int GroupsMax = 1024;

    /// <summary>
    /// In a topic with so many groups, only cluster members can add more. So the writers of one
    /// topic cannot use up the groups of the whole node.
    /// </summary>
    public const int GroupsOfPeersMax = 64;

    /// <summary>
    /// The deleted groups that a node remembers, beside its other groups. Each costs a row in the
    /// store, and a status when a member connects.
    /// </summary>
    public const int DeletionsMax = GroupsMax;

    /// <summary>The statuses held for one topic: twice those of the largest group.</summary>
    public const int StatusBytesMax = 64 * 1024 * 1024;

    private readonly Dictionary<TopicId, SortedDictionary<string, GroupReplica>> _groups = [];
    private readonly Dictionary<TopicId, ImmutableDictionary<LogId, IntervalSet>> _missing = [];
    private readonly Dictionary<TopicId, SlotFrontier<IntervalSet>> _unreadable = [];
    private readonly Dictionary<TopicId, RememberedSets> _remembered = [];
    private readonly HashSet<Link> _members = [];
    private readonly Dictionary<TopicId, TopicCondition> _conditions = [];
    private readonly Dictionary<TopicId, GroupSeats> _seats = [];

    /// <summary>For each link, its topics, and whether the peer takes part in their groups.
    /// </summary>
    private readonly SortedDictionary<Link, (Did Did, Dictionary<TopicId, bool> Topics)> _links =
        [];

    /// <summary>Topics that were left: a status that was on its way must not revive a group.
    /// </summary>
    private readonly HashSet<TopicId> _left = [];

    /// <summary>
    /// The groups, including deleted ones. While this is within a limit, neither kind is counted.
    /// </summary>
    private int _total;

    /// <inheritdoc cref="GossipOptions.GroupsMembersOnly"/>
    public bool IsMembersOnly { get; init; }

    /// <summary>The memory for the messages that all workers have read.</summary>
    public EntryCache.Budget Budget { get; init; } = new(EntryCache.Budget.BytesMax);

    /// <summary>
    /// A hub has each of its groups once for every site. Four such groups for 1,000 sites, with
    /// their dead letters, stay below the limit on topics, and no guest can add any.
    /// </summary>
    private int Limit => IsMembersOnly ? 4 * GroupsMax : GroupsMax;

    private IEnumerable<GroupReplica> All => _groups.Values.SelectMany(topic => topic.Values);

    private SuspectTurn Turn => field ??= new(All.Select(group => group.Queue).OfType<WorkQueue>());

    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Subscribed subscribed:
                Note(subscribed, now, outbox);
                break;
            case Signal.PeerDown(var link, _) when _links.Remove(link, out var gone):
                _members.Remove(link);
                gone.Topics.Keys.Order().ToList().ForEach(topic => Reconnect(topic, now, outbox));
                break;
            case Signal.Received(var link, var from, GossipMessage.GroupReport report, var bytes):
                Hear(report, (link, from), now, outbox);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.SlotsMissing(var topic, var slots) missing:
                _missing[topic] = slots;
                if (missing.Remembered is { } logs)
                {
                    _remembered.TryAdd(topic, new());
                    _remembered[topic].Update(logs, UnreadableIn(topic));
                }

                foreach (var group in GroupsOf(topic))
                {
                    ShowMissing(group);
                    group.Advance(now, outbox);
                }

                break;
            case Signal.ConditionChanged(var topic, var condition):
                _conditions[topic] = condition;
                foreach (var group in GroupsOf(topic))
                {
                    group.SetCondition(condition);
                    group.Advance(now, outbox);
                }

                break;
            case GroupSignal.SeatsListed(var topic, var seats):
                _seats[topic] = seats;
                foreach (var group in GroupsOf(topic))
                {
                    group.Seats = seats;
                }

                break;
            case GroupSignal.Restored(var id, var state):
                Open(id, state.IsDeleted, now, outbox)?.Restore(state, outbox);
                Find(id)?.Advance(now, outbox);
                break;
            case GroupSignal.OfGroup answer:
                Pass(Find(answer.Group), signal, now, outbox);
                break;
            case GroupCall.ForgetTopic(var topic, var call):
                _total -= GroupsOf(topic).Count();
                _groups.Remove(topic);
                _missing.Remove(topic);
                _unreadable.Remove(topic);
                _remembered.Remove(topic);
                _conditions.Remove(topic);
                _seats.Remove(topic);
                _left.Add(topic);
                outbox.Add(new GroupEffect.Done(call, 0));
                break;
            case GroupCall call
                when Open(call.Group, call is GroupCall.Delete, now, outbox) is { } group:
                Pass(group, signal, now, outbox);
                if (call is GroupCall.Join or GroupCall.Delete)
                {
                    // This may end the hold of another group, which looked like its new name.
                    GroupsOf(call.Group.Topic).Where(other => other.IsHeld).ToList()
                        .ForEach(held => held.Advance(now, outbox));
                }

                LimitDeletions(group, outbox);
                break;
            case GroupCall(_, var call):
                outbox.Add(new Effect.Decline(call, "groups-too-many",
                    $"This node already knows {Limit} consumer groups, which is the limit."));
                break;
            case Signal.Started or Signal.ResendState or Signal.Stopping or Signal.PeerDown:
                break;
            default:
                throw Invariant.Unexpected(this, signal);
        }
    }

    private static void Pass(GroupReplica? group, Signal signal, ClockReading now, Outbox outbox)
    {
        group?.HandleSignal(signal, now, outbox);
        group?.Advance(now, outbox);
    }

    private void Note(Signal.Subscribed subscribed, ClockReading now, Outbox outbox)
    {
        var (link, did, topic, isSubscribed) = subscribed;
        if (isSubscribed && did != self.Did)
        {
            _left.Remove(topic);
            _links.TryAdd(link, (did, []));
            _links[link].Topics[topic] = subscribed.TakesPartInGroups;
            if (subscribed.IsMember)
            {
                _members.Add(link);
            }
        }
        else
        {
            _links.GetValueOrDefault(link).Topics?.Remove(topic);
        }

        Reconnect(topic, now, outbox);
    }

    private void Reconnect(TopicId topic, ClockReading now, Outbox outbox)
    {
        foreach (var group in GroupsOf(topic))
        {
            group.Connect(PeersOf(topic), now.Elapsed, outbox);
            group.Advance(now, outbox);
        }
    }

    /// <summary>
    /// The session has checked that the sender takes part in groups. A member secret is proven on
    /// a connection only, so the sender vouches for the author of a status that it relays.
    /// </summary>
    private void Hear(
        GossipMessage.GroupReport report, (Link Link, Did Did) sender, ClockReading now,
        Outbox outbox)
    {
        if (!GroupStatusFormat.TryDecode(report.Status, out var status))
        {
            outbox.Refuse(RefusalCode.FrameMalformed, $"{sender.Did.Tail}: a group's status");
            return;
        }

        var id = new GroupId(report.Topic, status.Group);
        if (report.Request != StatusRequest.None)
        {
            Find(id)?.RouteRequest(status.Node, report.Request, sender.Link, now.Elapsed, outbox);
            Find(id)?.Advance(now, outbox);
            return;
        }

        if (report.Age >= status.Lifetime || _left.Contains(id.Topic)
            || Find(id)?.IsNews(status) == false)
        {
            return;
        }

        var statement = GroupStatus.StatementOf(self.Network, id.Topic, report.Status.Span);
        if (!signer.Verify(status.Node, statement, report.Signature.Span))
        {
            outbox.Refuse(RefusalCode.SignatureWrong, $"{sender.Did.Tail}: a group's status");
        }
        else if (LimitExceededBy(id, status, report.Status.Length, sender.Link, now) is { } limit)
        {
            outbox.Refuse(RefusalCode.LimitReached, $"{sender.Did.Tail}: {limit}");
        }
        else if (Open(id, status.State.IsDeleted, now, outbox) is { } group)
        {
            if (group.Complete(status, (sender.Link, report.Age), now.Elapsed, outbox) is { } whole)
            {
                group.HandleStatus(whole, report, sender, now, outbox);
            }

            group.Advance(now, outbox);
            LimitDeletions(group, outbox);
        }
        else
        {
            outbox.Refuse(RefusalCode.LimitReached, $"more than {Limit} consumer groups");
        }
    }

    /// <summary>
    /// The limits of the epoch and of pauses grow with the clock, so that a reset or a resume can
    /// always outbid a peer.
    /// </summary>
    private string? LimitExceededBy(
        GroupId id, GroupStatus status, int bytes, Link sender, ClockReading now) =>
        status.State.Epoch.Number > int.MaxValue + now.UnixMilliseconds
            ? $"group '{id.Name}' claims more resets than are possible"
        : status.State.Pauses.Version > (GroupStatusFormat.NumberMax / 2) + now.UnixMilliseconds
            ? $"group '{id.Name}' claims more pauses than are possible"
        : Find(id) is null or { IsDeleted: true } && !status.State.IsDeleted
            && !_members.Contains(sender)
            && GroupsOf(id.Topic).Count(group => !group.IsDeleted) >= GroupsOfPeersMax
            ? $"more than {GroupsOfPeersMax} consumer groups in one topic"
        : GroupsOf(id.Topic).Sum(group => group.BytesHeld) + bytes > StatusBytesMax
            ? $"more than {StatusBytesMax} bytes of statuses in the consumer groups of one topic"
        : null;

    private void ShowMissing(GroupReplica group)
    {
        if (!_remembered.TryGetValue(group.Id.Topic, out var logs))
        {
            group.SetUnreadable(UnreadableIn(group.Id.Topic));
        }
        else if (group.Memory is null)
        {
            var letters = group.Id.DeadLetterTopic(isInMemory: true).Id;
            group.Memory = new(logs, () => _remembered.GetValueOrDefault(letters));
        }
    }

    private MessageFrontier UnreadableIn(TopicId topic)
    {
        _unreadable.TryAdd(topic, new(slots => slots));
        return _unreadable[topic].Convert(_missing.GetValueOrDefault(topic, []));
    }

    private GroupReplica? Find(GroupId id) =>
        _groups.GetValueOrDefault(id.Topic)?.GetValueOrDefault(id.Name);

    /// <summary>Finds or creates a group; null if too many exist.</summary>
    private GroupReplica? Open(GroupId id, bool isForDeletion, ClockReading now, Outbox outbox)
    {
        var group = Find(id);
        if (group is null or { IsDeleted: true } && !isForDeletion
            && _total >= Limit && All.Count(other => !other.IsDeleted) >= Limit)
        {
            return null;
        }

        if (group is null)
        {
            group = new(id, self, signer, draw, Turn, Budget, () => UnregisteredIn(id.Topic), now)
            {
                Seats = _seats.GetValueOrDefault(id.Topic),
            };
            _groups.TryAdd(id.Topic, new(StringComparer.Ordinal));
            _groups[id.Topic].Add(id.Name, group);
            _total++;
            group.Connect(PeersOf(id.Topic), now.Elapsed, outbox);
            group.SetCondition(_conditions.GetValueOrDefault(id.Topic));
            ShowMissing(group);
        }

        return group;
    }

    /// <summary>Forgets the oldest deletion if a group has just made them too many.</summary>
    private void LimitDeletions(GroupReplica changed, Outbox outbox)
    {
        var deleted = All.Where(group => group.IsDeleted);
        if (changed.IsDeleted && _total > DeletionsMax && deleted.Count() > DeletionsMax)
        {
            var oldest = deleted.MinBy(group => group.DeletedIn)!.Id;
            _groups[oldest.Topic].Remove(oldest.Name);
            _total--;
            outbox.Add(new GroupEffect.Forget(oldest));
        }
    }

    private IEnumerable<GroupReplica> GroupsOf(TopicId topic) =>
        _groups.GetValueOrDefault(topic)?.Values ?? Enumerable.Empty<GroupReplica>();

    /// <summary>Lists the groups of a topic that have no worker on this node.</summary>
    private IEnumerable<(string Name, GroupState State)> UnregisteredIn(TopicId topic) =>
        GroupsOf(topic).Where(group => group.Queue is null)
            .Select(group => (group.Id.Name, group.State));

    private GroupPeers PeersOf(TopicId topic) => new(
        [
            .. _links.Where(link => link.Value.Topics.GetValueOrDefault(topic))
                .Select(link => (link.Key, link.Value.Did)),
        ],
        _links.Values.Any(link => !link.Topics.GetValueOrDefault(topic, true)))
    {
        ExcludesOthers = IsMembersOnly,
    };
}
