using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>Gives the members the settings for disks that a deployment deletes.</summary>
internal sealed class EphemeralFeature : DeploymentFeature
{
    public override string Name => "ephemeral";

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        options with { EphemeralDisk = true, Topics = [.. options.Topics, TopicRef.AllOfMembers] };

    /// <summary>The node warns of an outbox without acks, and of the stop of all nodes.</summary>
    public override bool ExpectsWarning(string name, string text) =>
        name == "OnlyCopyIsEphemeral" || World.IsFinished;
}
