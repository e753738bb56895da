using Akka.Actor;
using Gossip.Actors.Features.Groups;
using Gossip.Actors.Node.AntiEntropy;
using Gossip.Actors.Node.Deletion;
using Gossip.Actors.Node.Frame.Machines;
using Gossip.Actors.Node.Frame.Stages;
using Gossip.Actors.Node.Jobs;
using Gossip.Actors.Node.Peers;
using Gossip.Actors.Node.Sessions;
using Gossip.Actors.Node.Topics;
using Gossip.Actors.Node.VectorClocks;

namespace Gossip.Tests.Runtime;

[Row("G9")]
public sealed class NodeSupervisorTests : ActorTestKit
{
    [Fact]
    public async Task Each_path_is_served_by_its_actor_class()
    {
        await JoinAsync();
        await StartNodeAsync(() => NodeActors.StartTopicAsync(News.Id));

        (string Path, Type Class)[] children =
        [
            ("sessions", typeof(SessionSupervisor)),
            ("topics/news", typeof(TopicReplicaActor)),
            ("vector-clocks", typeof(VectorClockActor)),
            ("anti-entropy", typeof(AntiEntropyActor)),
            ("peers", typeof(PeerBookActor)),
            ("peer-exchange", typeof(PeerExchangeActor)),
            ("scores", typeof(ReputationActor)),
            ("retention", typeof(RetentionActor)),
            ("groups", typeof(ConsumerGroupsActor)),
            ("jobs", typeof(JobSupervisor)),
            ("jobs/read-repair", typeof(JobActor)),
            ("dead-letters", typeof(DeadLetterListener)),
        ];
        await AwaitAssertAsync(() => Assert.All(children, child =>
        {
            Sys.ActorSelection($"/user/gossip/{child.Path}").Tell(new Identify(0), TestActor);
            var actor = Assert.IsAssignableFrom<ActorRefWithCell>(
                ExpectMsg<ActorIdentity>().Subject);
            Assert.Equal(child.Class, actor.Underlying.Props.Type);
        }));
    }

    [Fact]
    public async Task Topics_start_after_the_scores_and_before_the_node_dials()
    {
        string[] before = [];

        await StartNodeAsync(() =>
        {
            before = [.. Machines.All.Select(actor => actor.Path)];
            return Task.CompletedTask;
        });

        Assert.Contains("/user/gossip/scores", before);
        Assert.Equal(["/user/gossip/peers"], Machines.All.Select(a => a.Path).Except(before));
    }

    /// <summary>The step for the topics precedes the actors in the list, as it does in a node.
    /// </summary>
    private Task StartNodeAsync(Func<Task> startTopics)
    {
        Lifecycle.OnStart(StartStage.Topics, _ => startTopics());
        NodeActors.AddTo(Lifecycle);
        return Lifecycle.StartAsync(default);
    }
}
