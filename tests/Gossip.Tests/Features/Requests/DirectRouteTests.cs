using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Node.Frame.Calls;
using Gossip.Actors.Node.Sessions.Direct;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Tests.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Requests;

/// <summary>The two ends of a route, between which the test moves or loses the frames.</summary>
public sealed class DirectRouteTests
{
    private const int Loss = -1;
    private const int Quota = 1_000_000;

    private static readonly TopicId Topic = TopicId.OfPublic(new("requests"));

    private readonly End _sender = new();
    private readonly End _receiver = new();

    [Fact]
    public void Messages_arrive_once_and_in_order_however_sessions_overlap_and_end()
    {
        var random = new Random(1);
        List<Queue<GossipMessage.DirectMessages>> links = [[]];
        var sent = 0;
        Action[] steps =
        [
            () => _sender.Send(sent++),
            () => _sender.Fetch().ForEach(links[^1].Enqueue),
            () => DeliverFrom(links[^1]),
            () => DeliverFrom(links[random.Next(links.Count)]),
            () => _receiver.Fetch().ForEach(_sender.Route.Receive),
        ];

        for (var step = 0; step < 5000; step++)
        {
            steps[random.Next(steps.Length)]();
            if (random.Next(20) == 0)
            {
                _sender.Reconnect();
                links = [links[^1], []];
            }
        }

        _sender.Reconnect();
        Exchange();
        Assert.Equal(Enumerable.Range(0, sent), _receiver.Received);
        Assert.False(_sender.Route.IsDelivering);

        void DeliverFrom(Queue<GossipMessage.DirectMessages> link)
        {
            if (link.TryDequeue(out var batch))
            {
                _receiver.Route.Receive(batch);
            }
        }
    }

    [Fact]
    public void Both_ends_learn_that_the_quota_has_deleted_a_message()
    {
        _sender.Send(0);
        Exchange();

        _sender.Send(1, Quota * 2 / 3);
        _sender.Send(2, Quota * 2 / 3);
        Exchange();

        Assert.Equal([0, Loss, 2], _receiver.Received);
        Assert.Equal([Loss], _sender.Received);
        Assert.Equal([LimitKind.MemoryBytesPerTopic], _sender.Limits);
    }

    [Fact]
    public void Peers_that_do_not_read_share_the_limit_of_the_node()
    {
        for (var message = 0; message < 50; message++)
        {
            var route = _sender.Routes.FindOrAdd(Topic, Some.Author(10 + (message % 5)), 1);
            route.Send(new(new byte[Quota / 11], []));
        }

        Assert.InRange(_sender.Routes.In(Topic).Sum(route => route.Bytes), Quota, 2 * Quota);
        Assert.Equal([LimitKind.MemoryBytes], _sender.Limits.Distinct());
    }

    [Fact]
    public void A_delivered_reply_does_not_use_the_quota_until_its_peer_calls_again()
    {
        _sender.Send(0, padding: 40_000);

        Exchange();

        Assert.Equal(0, _sender.Route.Bytes);
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(61, 0)]
    public void A_peer_that_returns_late_learns_of_expired_messages(int minutes, int routes)
    {
        _sender.Send(0);
        Exchange();
        _sender.Disconnect();
        _sender.Send(1);

        _sender.Time.Advance(TimeSpan.FromMinutes(minutes));
        _sender.Routes.RemoveExpired();

        Assert.Equal(routes, _sender.Routes.In(Topic).Length);
        _sender.Reconnect();
        _sender.Send(2);
        Exchange();
        Assert.Equal([0, Loss, 2], _receiver.Received);
    }

    [Fact]
    public async Task A_flush_ends_when_the_peer_has_acknowledged()
    {
        _sender.Send(0);
        Exchange();

        var flush = _sender.Routes.FlushAsync(TimeSpan.FromSeconds(1));

        Assert.False(flush.IsCompleted);
        Exchange();
        await flush.WaitAsync(Asking.Long, TimeProvider.System);
    }

    private void Exchange()
    {
        _sender.Fetch().ForEach(_receiver.Route.Receive);
        _receiver.Fetch().ForEach(_sender.Route.Receive);
    }

    private sealed class End : IDirectRecipient
    {
        private DirectSession? _session;

        public End()
        {
            var options = new GossipOptions
            {
                Retention = new() { MemoryTopicBytesMax = Quota, MemoryBytesMax = 2 * Quota },
            };
            var self = new LocalNode(Some.Author(1), 1, "test", "");
            var node = new NodeContext(self, options, new(Time), NullLogger.Instance, default);
            Routes = new(node, new(), (limit, _, _) => Limits.Add(limit));
            Routes.SetRecipient(Topic, this);
            Reconnect();
        }

        public FakeTimeProvider Time { get; } = new();

        public DirectRoutes Routes { get; }

        public DirectRoute Route => Routes.In(Topic).Single();

        public List<int> Received { get; } = [];

        public List<LimitKind> Limits { get; } = [];

        public void Disconnect() => _session?.DetachAll();

        public void Reconnect()
        {
            Disconnect();
            _session = new(Routes, ActorRefs.Nobody);
            _session.Update(new(new Link(1), Some.Author(2), Topic, true) { DirectInstance = 1 });
        }

        public void Send(int number, int padding = 0) =>
            Route.Send(new((byte[])[.. BitConverter.GetBytes(number), .. new byte[padding]], []));

        public List<GossipMessage.DirectMessages> Fetch()
        {
            List<GossipMessage.DirectMessages> batches = [];
            while (_session!.NextBatch() is { } batch)
            {
                batches.Add(batch);
            }

            return batches;
        }

        public void Receive(Payload message, IDirectRoute sender) =>
            Received.Add(BitConverter.ToInt32(message.Data.Span));

        public void NoteLoss() => Received.Add(Loss);
    }
}
