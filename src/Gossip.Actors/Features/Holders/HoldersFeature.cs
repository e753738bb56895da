using Gossip.Actors.Features.Fleets;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.Holders;

/// <summary>Tells retention for which consumers and peers it spares entries.</summary>
internal static class HoldersFeature
{
    public static void Add(
        NodeFrame frame, GroupsFeature groups, TopicActorsFeature actors, SiteRoster roster,
        OtherSeats? seats)
    {
        frame.Roles.Add<IHolderSource>(new ConsumerHolders(frame, groups, actors, seats));
        frame.Roles.Add<IHolderSource>(new PeerHolders(frame, roster, seats?.Holds));
        frame.Problems.AddSource(() => HoldProblems.List(frame.Facts.Held, frame.Topics));
    }
}
