using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Reputations;

/// <summary>A block, an unblock and a pardon are in effect when their call completes.</summary>
[Row("D13")]
public sealed class OperatorDecisionTests
{
    private static readonly Did Peer = ReputationRig.Peer;

    [Fact]
    public async Task A_decision_is_not_confirmed_before_the_node_has_applied_it()
    {
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var node = await cluster.StartAsync("a", null);

        await DecideAsync(node, () => node.BlockAsync(Peer, "testing", default));
        Assert.Equal(ReputationLevel.Blocked, Assert.Single(node.Peers()).Reputation.Level);

        await DecideAsync(node, () => node.UnblockAsync(Peer, default));
        Assert.Empty(node.Peers());

        await DecideAsync(node, () => node.PardonAsync(Peer, default));
    }

    /// <summary>
    /// Makes a decision while the reputation actor is suspended. The in-memory store completes
    /// synchronously, so only that actor can keep the call from completing.
    /// </summary>
    private static async Task DecideAsync(GossipNode node, Func<Task> decideAsync)
    {
        var actor = (IInternalActorRef)await node.System.ActorSelection("/user/gossip/scores")
            .ResolveOne(TimeSpan.FromMinutes(2));
        actor.Suspend();
        var decision = decideAsync();
        var wasConfirmedEarly = decision.IsCompleted;
        actor.Resume();

        await decision;
        Assert.False(wasConfirmedEarly, "The call completed before the decision was applied.");
    }
}
