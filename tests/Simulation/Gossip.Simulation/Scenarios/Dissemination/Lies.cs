using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>What hostile nodes say in place of what an honest node would; null for nothing.
/// </summary>
internal static class Lies
{
    /// <summary>Offers all that it holds, and brings nothing of it.</summary>
    public static GossipMessage? Withhold(GossipMessage message) =>
        message is GossipMessage.Announcement or GossipMessage.PullResponse ? null : message;

    /// <summary>Keeps its links and its place in the mesh, and is of no use there.</summary>
    public static GossipMessage? SayNothing(GossipMessage message) => message
        is GossipMessage.Announcement or GossipMessage.PullResponse or GossipMessage.Heads
        or GossipMessage.AntiEntropy
            ? null
            : message;

    /// <summary>Loses every second message with entries or heads.</summary>
    public static Func<GossipMessage, GossipMessage?> LoseHalf(Draw draw) =>
        message => SayNothing(message) is null && draw.Chance(0.5) ? null : message;

    /// <summary>Acts as if one author had never written anything.</summary>
    public static Func<GossipMessage, GossipMessage?> Censor(Did author) => message =>
        message switch
        {
            GossipMessage.Announcement pushed =>
                pushed with { Entries = Without(author, pushed.Entries) },
            GossipMessage.PullResponse pulled =>
                pulled with { Entries = Without(author, pulled.Entries) },
            GossipMessage.Heads heads =>
                heads with { Rows = heads.Rows.RemoveAll(row => row.Log.Author.Equals(author)) },
            _ => message,
        };

    private static ImmutableArray<Entry> Without(Did author, ImmutableArray<Entry> entries) =>
        entries.RemoveAll(entry => entry.Header.Log.Author.Equals(author));
}
