using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Host.Configuration;

namespace Gossip.Host.Tests.Configuration.Keys;

/// <summary>The keys that decide what a node does for peers that are not cluster members.</summary>
internal static class GuestRows
{
    public static readonly KeyRow[] All =
    [
        new("preset", "hub", "Guest", StandingOfInvitedNeighbor),
        new("admit-invited", "on", "Guest", StandingOfInvitedNeighbor),
        new("join-offers-from", $"[\"{Bench.Theirs.Self}\"]", "joins", AnswerToOffer),
        new("groups-members-only", "on", "no groups", s =>
            new PeerSession(Bench.Link, Bench.Theirs.Self, null, new(1), Bench.Self, s.Options)
                .Ask(TimeSpan.Zero, new Signal.Started()).Messages()
                .Any(message => message is GossipMessage.Hello { HasGroups: true })
                ? "groups"
                : "no groups"),
        new("retention.keep-unsent", "on", "0 logs can shrink", DeletableLogs),
    ];

    private static (TopicRef Topic, TopicCommit First) Found() => TopicCreation.Of(
        new(Bench.Theirs.Self, 1, "test", ""), Bench.Theirs, 1, new("plans", new(), 0), 1);

    private static string StandingOfInvitedNeighbor(Settings s) => Admission.Decide(
        Membership.Of(s.Options).Rules,
        new(Bench.Theirs.Self) { Origin = PeerOrigin.OwnUser, IsInvited = true })
        .Standing.ToString();

    private static string AnswerToOffer(Settings s)
    {
        var offer = new GossipMessage.PolicyOffer(Found().First.Entries);
        return MachineRows.Greeting(s)
            .Ask(TimeSpan.Zero, Bench.Frame(Bench.Hello()), Bench.Frame(offer))
            .OfType<Effect.JoinOffered>().Any() ? "joins" : "ignores";
    }

    private static string DeletableLogs(Settings s)
    {
        var retention = new TopicRetention(s.Options.Retention, Found().Topic, default);
        var segment = new Segment(Bench.Digest.Log, 0, 9, 10, 1) { CanGo = true };
        retention.Fill(new(retention.Topic.Id, [segment]), default);
        var free = retention.DeletableLogs.Count(l => !retention.IsNextHeld(l, DeletionCause.Age));
        return $"{free} logs can shrink";
    }
}
