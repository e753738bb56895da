namespace Gossip.Actors.Runtime;

/// <summary>Builds the list of those for whom retention spares entries.</summary>
internal static class HolderParts
{
    public static void Add(
        NodeFrame frame, GroupFeature groups, TopicActors actors, SiteRoster roster,
        OtherSeats? seats)
    {
        var consumers = new ConsumerHolders(frame, groups, actors, seats);
        var peers = new PeerHolders(frame, roster, seats?.Holds);
        var list = frame.Outputs.Holds.Holders = new(
            frame.Node, frame.Storage.Store, frame.Topics, [consumers.ListAsync, peers.ListAsync]);
        frame.Problems.AddSource(() => HoldProblems.List(frame.Facts.Held, frame.Topics));
        frame.Lifecycle.OnStart(StartStage.CatchUp, list.Start);
    }
}
