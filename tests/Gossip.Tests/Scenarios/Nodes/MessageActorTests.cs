using Akka.Actor;
using Akka.Event;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Nodes;

/// <summary>
/// A topic actor is an Akka actor: it takes messages, can be asked and watched, has timers and
/// events.
/// </summary>
[Trait("Row", "G1")]
[Slow]
public sealed class MessageActorTests
{
    private static readonly CancellationToken Go = CancellationToken.None;
    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(2);

    [Theory]
    [Row("G9")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Events_come_back_between_the_messages_that_they_stood_between(bool hasState)
    {
        await using var cluster = NewCluster();
        var node = await cluster.StartAsync("a", null);
        var stock = await AttachAsync(node, hasState);
        await node.PublishAsync(Cluster.Topic, new Delivered("beer", 1), Go);
        await CountAsync(stock, 1);

        // Doubled after the first delivery, and then one more: 3, and in no other order.
        Assert.Equal("kept", await stock.Ask<string>(new Doubled("beer"), Soon));
        await node.PublishAsync(Cluster.Topic, new Delivered("beer", 1), Go);
        await CountAsync(stock, 3);
        await cluster.StopAsync(node);

        node = await cluster.StartAsync("a", null);
        stock = await AttachAsync(node, hasState);
        Assert.Equal(3, await stock.Ask<int>("beer", Soon));

        // Also what it tells itself when it starts finds the state.
        Assert.Equal(3, await stock.Ask<int>(0L, Soon));
        Assert.Equal(stock, await stock.Ask<IActorRef>(true, Soon));
        Assert.Equal("kept", await stock.Ask<string>(new Doubled("beer"), Soon));
        Assert.Equal(6, await stock.Ask<int>("beer", Soon));
        Assert.Equal("tick", await stock.Ask<string>(new Wait(), Soon));
    }

    [Theory]
    [Row("G9")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_event_is_not_replayed_when_a_snapshot_stands_for_it(bool onDisk)
    {
        await using var cluster = NewCluster(onDisk);
        var node = await cluster.StartAsync(
            "a", o => o with { Sizes = o.Sizes with { ActorSnapshotEvery = onDisk ? 100 : 1 } });
        var events = 0;
        var stock = await AttachAsync(node, hasState: true, onEvent: () => events++);
        await node.PublishAsync(Cluster.Topic, new Delivered("beer", 1), Go);
        await CountAsync(stock, 1);
        if (onDisk)
        {
            // The last snapshot, of the entry; then the event alone.
            await cluster.StopAsync(node);
            node = await cluster.StartAsync("a", null);
            stock = await AttachAsync(node, hasState: true, onEvent: () => events++);
        }

        Assert.Equal("kept", await stock.Ask<string>(new Doubled("beer"), Soon));
        Assert.Equal(1, events);
        if (onDisk)
        {
            await cluster.StopAsync(node);
            node = await cluster.StartAsync("a", null);
            stock = await AttachAsync(node, hasState: true, onEvent: () => events++);
            Assert.Equal(2, await stock.Ask<int>("beer", Soon));
            Assert.Equal(1, events);
            return;
        }

        // Without a last one: the snapshot that the event led to is written in the background.
        await Cluster.UntilAsync(
            async () =>
            {
                var (before, ended) = (events, stock.WatchAsync(Go));
                stock.Tell(PoisonPill.Instance, ActorRefs.NoSender);
                Assert.True(await ended);
                stock = await AttachAsync(node, hasState: true, onEvent: () => events++);
                Assert.Equal(2, await stock.Ask<int>("beer", Soon));
                return events == before;
            },
            () => $"{events} events");
    }

    [Fact]
    [Row("F8")]
    public async Task What_is_no_message_of_its_type_is_logged_and_passed_over()
    {
        await using var cluster = NewCluster();
        var node = await cluster.StartAsync("a", null);
        var log = Inbox.Create(node.System);
        node.System.EventStream.Subscribe(log.Receiver, typeof(Warning));
        var stock = await AttachAsync(node, hasState: false);
        await Cluster.PublishAsync(node, "just bytes");
        await node.PublishAsync(Cluster.Topic, new Doubled("beer"), Go);
        await node.PublishAsync(
            Cluster.Topic,
            [new Payload("{}"u8.ToArray(), [new("content-type", "application/json; type=new")])],
            Go);
        await node.PublishAsync(Cluster.Topic, new Delivered("beer", 1), Go);
        await CountAsync(stock, 1);

        // Another registered type is no mistake, and is not counted.
        foreach (var reason in new[] { "(1 so far): The message has no", "(2 so far): The cont" })
        {
            log.ReceiveWhere(
                said => $"{((Warning)said).Message}".Contains(reason, StringComparison.Ordinal),
                Soon);
        }
    }

    [Fact]
    [Row("F8")]
    public async Task What_is_no_listed_message_parks_a_strict_one_and_who_asks_is_told()
    {
        await using var cluster = NewCluster();
        var node = await cluster.StartAsync("a", null);
        var unlisted = await Assert.ThrowsAsync<GossipException>(
            () => node.PublishAsync(Cluster.Topic, new Wait(), Go));
        Assert.Equal("message-type-unknown", unlisted.Code);

        var stock = await AttachAsync(node, hasState: true, isStrict: true);
        await Cluster.PublishAsync(node, "just bytes");
        await node.PublishAsync(Cluster.Topic, new Delivered("beer", 1), Go);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Actors()[0].State == TopicActorState.Parked),
            () => $"{node.Actors()[0]}");
        Assert.Contains("content type", node.Actors()[0].LastError, StringComparison.Ordinal);
        var parked = await Assert.ThrowsAsync<GossipException>(() => stock.Ask<int>("beer", Soon));
        Assert.Equal("actor-parked", parked.Code);

        // The same reference, also after it was made anew, and after a message that it cannot bear.
        await node.ResumeActorAsync(Cluster.Topic, "stock", skip: true, Go);
        await CountAsync(stock, 1);
        stock.Tell(-1, ActorRefs.NoSender);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Actors()[0].LastError?.Contains("no numbers") == true),
            () => $"{node.Actors()[0]}");
        await CountAsync(stock, 1);

        var ended = stock.WatchAsync(Go);
        stock.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        Assert.True(await ended);
        Assert.Empty(node.Actors());
        Assert.Equal(1, await (await AttachAsync(node, hasState: true)).Ask<int>("beer", Soon));
    }

    [Fact]
    [Row("G9")]
    public async Task Text_and_bytes_are_replayed_as_events_and_other_raw_values_are_refused()
    {
        await using var cluster = NewCluster();
        var node = await cluster.StartAsync("a", null);
        var diary = await node.AttachAsync(Cluster.Topic, "diary", () => new Diary(), Go);
        Assert.Equal("text", await AppendAsync("text"));
        Assert.Equal("text 0A0B", await AppendAsync(new byte[] { 10, 11 }));
        Assert.Equal("message-type-unknown", await AppendAsync(new Memory<byte>([12])));

        await cluster.StopAsync(node);
        node = await cluster.StartAsync("a", null);
        diary = await node.AttachAsync(Cluster.Topic, "diary", () => new Diary(), Go);

        Assert.Equal("text 0A0B more", await AppendAsync("more"));

        Task<string> AppendAsync(object value) => diary.Ask<string>(new Append(value), Soon);
    }

    private static Cluster NewCluster(bool onDisk = true)
    {
        var cluster = new Cluster(onDisk: onDisk);
        cluster.Messages.Add<Delivered>("delivered").Add<Doubled>("doubled");
        return cluster;
    }

    private static Task<IActorRef> AttachAsync(
        GossipNode node, bool hasState, bool isStrict = false, Action? onEvent = null) =>
        node.AttachAsync(Cluster.Topic, "stock", () => new Stock(hasState, isStrict, onEvent), Go);

    private static Task CountAsync(IActorRef stock, int expected) => Cluster.UntilAsync(
        async () => await stock.Ask<int>("beer", Soon) == expected, () => $"not {expected}");

    private sealed record Delivered(string Item, int Count);

    private sealed record Doubled(string Item);

    private sealed record Wait;

    private sealed record Begun;

    private sealed record Append(object Value);

    private sealed class Diary : TopicActor<Delivered>
    {
        private readonly List<string> _events = [];

        public Diary() => ReceiveAsync<Append>(async append =>
        {
            try
            {
                await PersistAsync(append.Value);
                Sender.Tell(string.Join(' ', _events));
            }
            catch (GossipException e)
            {
                Sender.Tell(e.Code);
            }
        });

        protected override Task OnMessageAsync(Delivered message, CancellationToken stop) =>
            Task.CompletedTask;

        protected override void OnEvent(object persisted) =>
            _events.Add(persisted as string ?? Convert.ToHexString((byte[])persisted));
    }

    private sealed class Stock : TopicActor<Delivered>, IWithTimers
    {
        private readonly bool _isStrict;
        private readonly Action? _onEvent;
        private Dictionary<string, int> _items = [];
        private int _atBeginning;

        public Stock(bool hasState, bool isStrict, Action? onEvent)
        {
            (_isStrict, _onEvent) = (isStrict, onEvent);
            if (hasState)
            {
                State(() => _items, items => _items = items);
            }

            Receive<string>(item => Sender.Tell(_items.GetValueOrDefault(item)));
            Receive<int>(_ => throw new InvalidOperationException("no numbers"));
            Receive<Begun>(_ => _atBeginning = _items.Values.Sum());
            Receive<long>(_ => Sender.Tell(_atBeginning));
            Receive<bool>(_ => Sender.Tell(StableSelf));
            Receive<Wait>(_ =>
                Timers.StartSingleTimer("tick", Sender, TimeSpan.FromMilliseconds(1)));
            Receive<IActorRef>(asker => asker.Tell("tick", Self));
            ReceiveAsync<Doubled>(async doubled =>
            {
                await PersistAsync(doubled);
                Sender.Tell("kept");
            });
        }

        public ITimerScheduler Timers { get; set; } = null!;

        protected override Task OnMessageAsync(Delivered message, CancellationToken stop)
        {
            _items[message.Item] = _items.GetValueOrDefault(message.Item) + message.Count;
            return Task.CompletedTask;
        }

        protected override Task OnOtherAsync(
            Payload payload, GossipException reason, CancellationToken stop) =>
            _isStrict ? throw reason : base.OnOtherAsync(payload, reason, stop);

        protected override void PreStart() => Self.Tell(new Begun());

        protected override void OnEvent(object persisted)
        {
            _items[((Doubled)persisted).Item] *= 2;
            _onEvent?.Invoke();
        }
    }
}
