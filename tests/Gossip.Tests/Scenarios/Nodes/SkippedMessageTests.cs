using System.Globalization;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Nodes;

/// <summary>What a skip leaves out of an entry that has several messages.</summary>
[Trait("Row", "G1")]
[Slow]
public sealed class SkippedMessageTests
{
    private static readonly CancellationToken Go = CancellationToken.None;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Only_the_messages_that_failed_are_skipped_also_after_a_restart()
    {
        await using var cluster = NewCluster();
        var node = await cluster.StartAsync("a", null);
        string[] numbers = ["1", "2", "oops", "3", "again"];
        await node.PublishAsync(
            Cluster.Topic, [.. numbers.Select(n => cluster.Messages.Write(new Number(n)))], Go);
        var sum = await node.AttachAsync(Cluster.Topic, "sum", () => new Sum(true), Go);
        foreach (var index in new[] { 2, 4 })
        {
            var parked = await ParkedAsync(node);
            Assert.Equal(
                (1, index, 1), (parked.ParkedAt, parked.ParkedAtIndex, parked.MessagesToSkip));
            await node.ResumeActorAsync(Cluster.Topic, "sum", skip: true, Go);
        }

        Assert.Equal(6, await sum.Ask<int>("?", Patience));

        // The skips come back from the snapshot, and then apply to a replay without that state.
        foreach (var hasState in new[] { true, false })
        {
            await cluster.StopAsync(node);
            node = await cluster.StartAsync("a", null);
            sum = await node.AttachAsync(Cluster.Topic, "sum", () => new Sum(hasState), Go);
            Assert.Equal(6, await sum.Ask<int>("?", Patience));
            Assert.Equal([new(1, 2), new(1, 4)], node.Actors()[0].SkippedMessages.ToArray());
            Assert.Empty(node.Actors()[0].Skipped);
        }
    }

    [Fact]
    public async Task An_actor_that_handles_entries_reports_how_many_messages_a_skip_leaves_out()
    {
        await using var cluster = NewCluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        Payload payload = new("x"u8.ToArray());
        await node.PublishAsync(Cluster.Topic, [payload, payload, payload], Go);
        await node.AttachAsync(
            Cluster.Topic, "scribe",
            () => new Scribe(new()) { OnPayload = _ => throw new FormatException() }, Go);

        var parked = await ParkedAsync(node);

        Assert.Equal((1, null, 3), (parked.ParkedAt, parked.ParkedAtIndex, parked.MessagesToSkip));
    }

    private static Cluster NewCluster(bool onDisk = true)
    {
        var cluster = new Cluster(new(), onDisk)
        {
            Tune = (_, o) => o with { Sizes = o.Sizes with { ActorFailuresMax = 1 } },
        };
        cluster.Messages.Add<Number>("number");
        return cluster;
    }

    private static async Task<TopicActorStatus> ParkedAsync(GossipNode node)
    {
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Actors()[0].State == TopicActorState.Parked),
            () => $"{node.Actors()[0]}");
        return node.Actors()[0];
    }

    private sealed record Number(string Text);

    private sealed class Sum : TopicActor<Number>
    {
        private int _sum;

        public Sum(bool hasState)
        {
            Receive<string>(_ => Sender.Tell(_sum));
            if (hasState)
            {
                State(() => _sum, sum => _sum = sum);
            }
        }

        protected override Task OnMessageAsync(Number message, CancellationToken stop)
        {
            _sum += int.Parse(message.Text, CultureInfo.InvariantCulture);
            return Task.CompletedTask;
        }
    }
}
