using Akka.Actor;
using Akka.Remote;
using Gossip.Actors;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Nodes;

/// <summary>
/// A partition heals however long it was: Akka.Remote would refuse the address of a member that was
/// silent for days, until one of the two nodes restarts.
/// </summary>
[Row("A7")]
[Slow]
public sealed class LongPartitionTests
{
    [Fact]
    public async Task Nodes_that_akka_gave_up_find_each_other_again()
    {
        var network = new MemoryNetwork();
        await using var cluster = new Cluster(network)
        {
            Akka = "akka.remote.quarantine-after-silence = 1s",
        };
        GossipOptions AsMember(GossipOptions options) =>
            options with { MemberSecretFile = cluster.DirectoryOf("members") };

        var a = await cluster.StartAsync("a", AsMember);
        var b = await cluster.StartAsync("b", AsMember, a);
        await Cluster.PublishAsync(a, "before");
        await Cluster.ConvergeAsync(1, a, b);

        var givenUp = new TaskCompletionSource();
        a.System.ActorOf(Props.Create(() => new Watcher(givenUp)));
        network.Cut("a", "b");
        await Cluster.UntilAsync(
            () => Task.FromResult(a.Status().PeersConnected + b.Status().PeersConnected == 0),
            () => "still connected");
        await givenUp.Task.WaitAsync(TimeSpan.FromSeconds(30));
        await Cluster.PublishAsync(b, "meanwhile");
        network.Heal("a", "b");
        await Cluster.ConvergeAsync(2, a, b);
    }

    private sealed class Watcher : ReceiveActor
    {
        public Watcher(TaskCompletionSource givenUp)
        {
            Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
            Receive<QuarantinedEvent>(_ => givenUp.TrySetResult());
        }
    }
}
