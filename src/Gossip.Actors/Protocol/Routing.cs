using System.Diagnostics;

namespace Gossip.Actors.Protocol;

/// <summary>Identifies a state machine: one per node, one per topic or one per link.</summary>
internal abstract record MachineId
{
    private MachineId()
    {
    }

    public sealed record PeerBook : MachineId;

    public sealed record PeerExchange : MachineId;

    public sealed record VersionVectors : MachineId;

    public sealed record AntiEntropy : MachineId;

    public sealed record Reputation : MachineId;

    public sealed record Retention : MachineId;

    internal sealed record Groups : MachineId;

    public sealed record Topic(TopicId Id) : MachineId;

    public sealed record Session(Link Link) : MachineId;
}

/// <summary>
/// Routing table from signals to state machines, shared by every runtime and the simulator.
/// Recipients that no longer exist are skipped.
/// </summary>
internal static class Routing
{
    /// <summary>A recipient that stands for every topic, or every session.</summary>
    public enum Everyone
    {
        Nobody,
        Topics,
        Sessions,
    }

    public static (MachineId[] Some, Everyone All) Of(Signal signal) => signal switch
    {
        Signal.Frame(var link, _) => To(new MachineId.Session(link)),
        Signal.FramePart(var link, _) => To(new MachineId.Session(link)),
        Signal.ForeignFrame(var link) => To(new MachineId.Session(link)),
        Signal.LinkCheckDue(var link) => To(new MachineId.Session(link)),
        Signal.LinkClosed(var link, _) => To(new MachineId.Session(link)),
        Signal.ProbeAsked(var link, _) => To(new MachineId.Session(link)),
        Signal.LivenessDue(var link) => To(new MachineId.Session(link)),
        Signal.Send(var link, _) => To(new MachineId.Session(link)),
        Signal.TopicCarried => (
            [new MachineId.VersionVectors(), new MachineId.Retention()], Everyone.Sessions),
        Signal.LatestChanged => ([], Everyone.Sessions),
        Signal.RetentionTermsChanged or Signal.StorageMeasured or Signal.ClockFollowed
            or Signal.DatesRead or Signal.CompactionWanted or Signal.HeldByCustodian
            or Signal.HeldByPeers or Signal.SweepDue => To(new MachineId.Retention()),

        Signal.PeerUp => To(
            new MachineId.PeerBook(), new MachineId.Reputation(), new MachineId.PeerExchange(),
            new MachineId.AntiEntropy()),
        Signal.PeerDown => (
            [
                new MachineId.PeerBook(), new MachineId.VersionVectors(),
                new MachineId.AntiEntropy(), new MachineId.Reputation(),
                new MachineId.PeerExchange(), new MachineId.Groups(),
            ],
            Everyone.Topics),
        Signal.Misbehaved or Signal.NotSigned or Signal.PromiseKept or Signal.ReputationReviewDue
            or Signal.Pardoned or Signal.Blocked or Signal.Unblocked =>
                To(new MachineId.Reputation()),
        Signal.PeerRestrictions => (
            [new MachineId.PeerBook(), new MachineId.AntiEntropy()], Everyone.Topics),
        Signal.DialFailed or Signal.RedialDue or Signal.MemberAddresses or Signal.Discovered
            or Signal.AddressExpired or Signal.PeersKnown or Signal.VisitOver
            or Signal.RemovalAsked or Signal.ProbeDue or Signal.AbsenceCheckDue =>
                To(new MachineId.PeerBook()),
        Signal.PeerForgotten => To(new MachineId.AntiEntropy(), new MachineId.PeerExchange()),
        Signal.PeerExchangeDue or Signal.PeerUnreachable => To(new MachineId.PeerExchange()),

        Signal.Subscribed(_, _, var topic, _) =>
            To(
                new MachineId.VersionVectors(), new MachineId.AntiEntropy(),
                new MachineId.Topic(topic), new MachineId.Groups()),
        Signal.Received(_, _, var message, _) => To(Of(message)),
        Signal.Advanced or Signal.Withdrawn or Signal.HeadsDue or Signal.TakeSnapshot
            or Signal.PeerCompared or Signal.MeshChanged => To(new MachineId.VersionVectors()),
        Signal.RoundDue or Signal.FreshRoundsDue or Signal.RoundExpired or Signal.SnapshotTaken
            or Signal.CaughtUp or Signal.SyncAsked or Signal.PartitionTimeout
            or Signal.RoundDelayed => To(new MachineId.AntiEntropy()),

        Signal.ForGroups or Signal.CallToGroups => To(new MachineId.Groups()),
        Signal.ListHolders or Signal.FindSoleCopies => To(new MachineId.VersionVectors()),
        Signal.Called called => To(new MachineId.Topic(called.Topic)),
        Signal.PublishKeyLookedUp recalled => To(new MachineId.Topic(recalled.Asked.Topic)),
        Signal.DigestsReceived(_, var topic, _, _) => To(new MachineId.Topic(topic)),
        Signal.Trim(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.QuotaChecked(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.KeepPassed(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.LimitsDeclared(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.FoundEqual(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.Refetch(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.Stored(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.FollowDue(var topic) => To(new MachineId.Topic(topic)),
        Signal.HeadersLookedUp(var topic, _, _, _) => To(new MachineId.Topic(topic)),
        Signal.HeadersLoaded(var topic, _, _) => To(new MachineId.Topic(topic)),
        Signal.ErasuresChanged => To(new MachineId.VersionVectors()),
        Signal.AcksAwaited(var topic) =>
            To(new MachineId.Topic(topic), new MachineId.VersionVectors()),
        Signal.ErasuresLookedUp found => To(new MachineId.Topic(found.Topic)),
        Signal.ErasuresLoaded loaded => To(new MachineId.Topic(loaded.Topic)),
        Signal.ErasurePageRead read => To(new MachineId.Topic(read.Page.Topic)),
        Signal.PullDelayed(var topic, _, _) => To(new MachineId.Topic(topic)),
        Signal.ErasurePullDelayed(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.FastestPeersChanged(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.MemoryUsed => To(new MachineId.Retention()),
        Signal.MemoryReclaimed(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.MemoryDue(var topic) => To(new MachineId.Topic(topic)),
        Signal.LogsForgotten or Signal.AllAdvanced => To(new MachineId.VersionVectors()),
        Signal.PushDue(var topic) => To(new MachineId.Topic(topic)),
        Signal.ClaimDue(var topic) => To(new MachineId.Topic(topic)),
        Signal.ForkSearchDue(var topic) => To(new MachineId.Topic(topic)),
        Signal.ReturnEntries(var topic, _) => To(new MachineId.Topic(topic)),
        Signal.RolledBack => ([], Everyone.Topics),
        Signal.PullDue(var topic) => To(new MachineId.Topic(topic)),
        Signal.PullExpired(var topic, _, _) => To(new MachineId.Topic(topic)),

        _ => throw new UnreachableException(
            $"BUG! No state machine handles {signal.GetType().Name}."),
    };

    private static MachineId Of(GossipMessage message) => message switch
    {
        GossipMessage.Announcement(var topic, _, _) => new MachineId.Topic(topic),
        GossipMessage.PullRequest(var topic, _, _) => new MachineId.Topic(topic),
        GossipMessage.PullResponse(var topic, _, _, _, _) => new MachineId.Topic(topic),
        GossipMessage.MeshControl(var topic) => new MachineId.Topic(topic),
        GossipMessage.PolicyOffer offer => new MachineId.Topic(offer.Topic),
        GossipMessage.LogGuard guard => new MachineId.Topic(guard.Topic),
        GossipMessage.ErasureRequest request => new MachineId.Topic(request.Topic),
        GossipMessage.ErasureResponse response => new MachineId.Topic(response.Topic),
        GossipMessage.GroupReport => new MachineId.Groups(),
        GossipMessage.PeerRemovals => new MachineId.PeerBook(),
        GossipMessage.Heads => new MachineId.VersionVectors(),
        GossipMessage.AntiEntropy => new MachineId.AntiEntropy(),
        GossipMessage.PeersRequest or GossipMessage.PeersResponse => new MachineId.PeerExchange(),
        _ => throw new UnreachableException(
            $"BUG! A session passed on {message.GetType().Name}."),
    };

    private static (MachineId[] Some, Everyone All) To(params MachineId[] machines) =>
        (machines, Everyone.Nobody);
}
