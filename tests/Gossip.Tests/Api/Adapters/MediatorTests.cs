using Akka.Actor;
using Akka.Event;
using Akka.TestKit;
using Gossip.Actors;
using Gossip.Actors.PublishSubscribe;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Adapters;

[Slow]
public sealed class MediatorTests : Akka.TestKit.Xunit2.TestKit, IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly Cluster _cluster = new() { Logs = new LoggedWarnings() };
    private GossipNode _node = null!;

    private IActorRef Mediator => GossipPubSub.Get(_node.System).Mediator;

    public async Task InitializeAsync()
    {
        _cluster.Messages.Add<Order>("order");
        _node = await _cluster.StartAsync("a", null);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_subscription_continues_when_its_topic_is_joined_again()
    {
        var probe = CreateTestProbe(_node.System);
        await Mediator.Ask(new Subscribe("spare", probe), Deadline);
        await _node.PublishAsync("spare", new Order(1));
        await probe.ExpectMsgAsync(new Order(1), Deadline);

        await _node.LeaveTopicAsync("spare", force: true);
        await _node.PublishAsync("spare", new Order(2));

        await probe.ExpectMsgAsync(new Order(2), Deadline);
        Assert.Empty(_node.Status().Problems);
    }

    [Fact]
    [Quick]
    public async Task Told_messages_reach_another_node_in_order_and_share_entries()
    {
        var other = await _cluster.StartAsync("b", null, _node);
        var probe = await SubscribeAsync(other);

        for (var i = 0; i < 3000; i++)
        {
            Mediator.Tell(new Publish("news", new Order(i)));
        }

        var received = await probe.ReceiveNAsync(3000, Deadline).ToListAsync();
        Assert.Equal(Enumerable.Range(0, 3000).Select(i => new Order(i)), received);
        Assert.InRange((await Cluster.StatusAsync(_node)).Statistics.Entries, 3, 1500);
    }

    [Fact]
    public async Task A_subscriber_gets_what_is_published_between_subscribing_and_unsubscribing()
    {
        var probe = CreateTestProbe();
        Mediator.Tell(new Publish("news", "before"));
        Mediator.Tell(new Subscribe("news", probe), probe);
        Mediator.Tell(new Subscribe("news", probe), probe);
        Mediator.Tell(new Publish("news", "during"));

        await probe.ExpectMsgAsync<SubscribeAck>(Deadline);
        await probe.ExpectMsgAsync<SubscribeAck>(Deadline);
        await probe.ExpectMsgAsync("during", Deadline);

        Mediator.Tell(new Unsubscribe("news", probe), probe);
        Mediator.Tell(new Publish("news", "between"));
        Mediator.Tell(new Subscribe("news", probe), probe);
        Mediator.Tell(new Publish("news", "again"));

        await probe.ExpectMsgAsync<UnsubscribeAck>(Deadline);
        await probe.ExpectMsgAsync<SubscribeAck>(Deadline);
        await probe.ExpectMsgAsync("again", Deadline);
    }

    [Fact]
    public async Task An_invalid_message_fails_alone_and_is_reported()
    {
        var (probe, deadLetters) = (CreateTestProbe(), CreateTestProbe());
        _node.System.EventStream.Subscribe(deadLetters, typeof(DeadLetter));
        var invalid = new Publish("news", new Version(1, 0));

        Mediator.Tell(new Publish("news", "first"));
        Mediator.Tell(invalid);
        Mediator.Tell(new Publish("news", null!));
        Mediator.Tell(new PublishWithAck("news", new Version(2, 0)), probe);
        Mediator.Tell(new PublishWithAck("news", "last"), probe);

        var failure = await probe.ExpectMsgAsync<Status.Failure>(Deadline);
        Assert.Equal("message-type-unknown", Assert.IsType<GossipException>(failure.Cause).Code);
        Assert.Equal("news", (await probe.ExpectMsgAsync<PublishReceipt>(Deadline)).Topic);
        await deadLetters.FishForMessageAsync<DeadLetter>(
            letter => invalid.Equals(letter.Message), Deadline);
        Assert.Equal(["first", "last"], await Cluster.ReadAllAsync(_node));
    }

    [Fact]
    public async Task A_type_of_the_next_version_is_skipped_with_a_warning()
    {
        var probe = await SubscribeAsync(_node);
        var headers = new Dictionary<string, string> { ["content-type"] = "a/b; type=refund" };

        var unknown = await _node.PublishAsync("news", "{}", new() { Headers = headers });
        await _node.PublishAsync("news", new Order(1));

        await probe.ExpectMsgAsync(new Order(1), Deadline);
        Assert.Single(((LoggedWarnings)_cluster.Logs).With($"skipped message {unknown.Id}"));
    }

    [Fact]
    public async Task An_invalid_topic_is_refused_and_ends_no_other_subscription()
    {
        var probe = await SubscribeAsync(_node);

        Mediator.Tell(new Subscribe("no spaces", probe), probe);
        Mediator.Tell(new PublishWithAck("no spaces", "text"), probe);
        await probe.ExpectMsgAsync<Status.Failure>(Deadline);
        await probe.ExpectMsgAsync<Status.Failure>(Deadline);

        Mediator.Tell(new Publish("news", "still here"));
        await probe.ExpectMsgAsync("still here", Deadline);
    }

    private async Task<TestProbe> SubscribeAsync(GossipNode node)
    {
        var probe = CreateTestProbe();
        GossipPubSub.Get(node.System).Mediator.Tell(new Subscribe("news", probe), probe);
        await probe.ExpectMsgAsync<SubscribeAck>(Deadline);
        return probe;
    }

    private sealed record Order(int Number);
}
