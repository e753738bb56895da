namespace Gossip.Actors.Runtime;

/// <summary>Tells retention for which consumers and peers it spares entries.</summary>
internal static class HolderParts
{
    public static void Add(
        NodeFrame frame, GroupFeature groups, TopicActors actors, SiteRoster roster,
        OtherSeats? seats)
    {
        frame.Roles.Add<IHolderSource>(new ConsumerHolders(frame, groups, actors, seats));
        frame.Roles.Add<IHolderSource>(new PeerHolders(frame, roster, seats?.Holds));
        frame.Problems.AddSource(() => HoldProblems.List(frame.Facts.Held, frame.Topics));
    }
}
