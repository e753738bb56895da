using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Node.Roles;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Runtime;

[Row("G9")]
public sealed class RetentionActorTests() : ActorTestKit(
    new GossipOptions { Retention = new() { TopicBytesMax = 1, Grace = TimeSpan.Zero } })
{
    private static readonly MachineId Id = new MachineId.Retention();

    [Fact]
    public async Task Its_timer_has_a_topic_delete_entries_after_the_topic_actors_have_saved()
    {
        var saved = new TaskCompletionSource();
        Parts = Parts with { Consumers = [new SavingConsumer(saved.Task)] };
        var topic = ProbeAs(new MachineId.Topic(News.Id));
        await JoinAsync();
        ImmutableArray<Segment> stored = [new(Some.Log(2), 0, 1000, 5000, 0) { CanGo = true }];
        OnNextCall(nameof(IEntryStore.SurveyAsync), _ => Task.FromResult(stored));
        await StartAsync(Id);
        OnNextCall(nameof(IEntryStore.SurveyAsync), _ => Task.FromResult(stored));

        ExpectTimer(Node.Options.Retention.SweepInterval).Fire();

        // The next timer is set at the end of the sweep, so a request to delete would be here.
        ExpectTimer();
        topic.Ref.Tell("swept");
        Assert.Equal("swept", Next<object>(topic, m => m is "swept" or Signal.Trim));
        saved.SetResult();
        Assert.Equal(Some.Log(2), Assert.Single(Next<Signal.Trim>(topic).Floors).Log);
    }

    [Fact]
    public async Task After_a_restart_it_measures_the_topics_again()
    {
        await JoinAsync();
        await StartAsync(Id);
        OnNextCall(nameof(IEntryStore.SurveyAsync), survey =>
        {
            TestActor.Tell("measuring");
            return survey();
        });

        await RestartAsync(Id);

        ExpectMsg("measuring");
    }

    private sealed class SavingConsumer(Task saved) : ITopicConsumer
    {
        public Task SaveAsync(TopicId topic) => saved;
    }
}
