using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Safety;

namespace Gossip.Simulation;

/// <summary>The disk returns the real incarnation in the place of its early-push mark.</summary>
internal sealed class UnmarkedEarlyPush : Mutation
{
    public override string Scenario => "early-push";

    internal override TopicRecord Load(TopicRecord stored) =>
        stored.Logs.FirstOrDefault(log => EarlyPushMark.IsOf(log.Log, stored.OwnIncarnation))
            is { } marked
            ? stored with { OwnIncarnation = marked.Log.Incarnation }
            : stored;
}
