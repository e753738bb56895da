using System.Collections.Concurrent;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Keys;
using Gossip.Actors.Node.Deletion;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>A deployment with one store repeats no old message, and loses no side effect.</summary>
[Row("G56")]
[Slow]
public sealed class SeatConsumerTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Output = "invoices";

    private static readonly TopicName Name = new(Topic);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [StoreFact]
    public async Task A_rolling_deployment_into_a_new_and_a_reused_seat_repeats_nothing()
    {
        await using var shop = await CreateAsync(server);
        var (previous, handled, _) = await StartBillingAsync(shop);
        await PublishAsync(previous, 1, 2, 3);
        await (await previous.SubscribeAsync(Name, "mail")).AcknowledgeAsync(2);
        Assert.Equal(["1", "2", "3"], handled);
        await Cluster.UntilAsync(
            async () => await shop.QueryAsync(
                "SELECT count(*) FROM gossip_seats.actor_progress WHERE position = 3") is 4L,
            () => "The running actors have not stored their progress.");

        var (next, inNewSeat, _) = await StartBillingAsync(shop);
        await previous.DisposeAsync();
        await PublishAsync(next, 4);

        Assert.Equal(["1 again", "2 again", "3 again", "4"], inNewSeat);
        var mail = await next.SubscribeAsync(Name, "mail");
        Assert.Equal(2, mail.Position);
        await mail.AcknowledgeAsync(4);

        // This time the progress and the snapshot are those of a stop.
        await next.DisposeAsync();
        await shop.AgeAsync(SeatOf(next), "1 hour");
        var (last, inReusedSeat, sum) = await StartBillingAsync(shop);
        await PublishAsync(last, 5);

        Assert.Equal(SeatOf(previous), SeatOf(last));
        Assert.Equal(["1 again", "2 again", "3 again", "4 again", "5"], inReusedSeat);
        Assert.Equal(4, (await last.SubscribeAsync(Name, "mail")).Position);
        Assert.Equal("15 after 1", await sum.Ask<string>(0, Patience));
        Assert.Equal(5, await CountAsync(last, Output));
        Assert.Empty(shop.Warnings.With(""));
    }

    [StoreTheory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task A_replay_after_a_deployment_gives_up_no_message_that_has_succeeded(
        bool reusesSeat, bool skipsFirst)
    {
        await using var shop = await CreateAsync(server);
        var options = new TopicActorOptions
        {
            OnFailure = FailurePolicy.Skip(retryFor: TimeSpan.Zero),
            RetryDelay = TimeSpan.FromMilliseconds(10),
            MaxRetryDelay = TimeSpan.FromMilliseconds(10),
        };
        var previous = await shop.StartAsync();
        await previous.AttachAsync(Topic, "picky", () => new Picky([], IsBad), options);
        await previous.PublishAsync(Topic, new Order(1));
        await previous.WaitForActorAsync("picky", await previous.PublishAsync(Topic, new Order(2)));
        await Cluster.UntilAsync(
            async () => await shop.QueryAsync(
                "SELECT count(*) FROM gossip_seats.actor_progress WHERE position = 2") is 2L,
            () => "The actor has not stored its progress.");
        if (reusesSeat)
        {
            await previous.DisposeAsync();
        }

        // The policy would apply after three failures.
        var failures = 0;
        ConcurrentQueue<int> handled = [];
        var next = await shop.StartAsync();
        await next.AttachAsync(
            Topic, "picky", () => new Picky(handled, n => IsBad(n) || (n == 2 && ++failures <= 6)),
            options);
        await next.PublishAsync(Topic, new Order(3));
        await UntilAsync(() => handled.Contains(3), "The actor has not continued.");

        Assert.Equal([2, 3], handled.Where(number => number > 1));

        bool IsBad(int number) => skipsFirst && number == 1;
    }

    [StoreFact]
    public async Task Another_application_copies_nothing_and_a_new_seat_makes_no_first_copy()
    {
        await using var shop = await CreateAsync(server);
        var (first, _, _) = await StartBillingAsync(shop);
        await PublishAsync(first, 1);
        await (await first.SubscribeAsync(Name, "mail")).AcknowledgeAsync(1);
        var store = StoreOf(first);
        var topic = TopicRef.Public(Name).Id;
        await store.WriteReaderAsync(topic, new(RemovalMarks.AnyClass, 0), default);
        await Cluster.UntilAsync(
            async () => await store.FindReaderAsync(topic, "\tcatching-up", default) is null,
            () => "The first instance has not caught up.");
        var address = first.Address!;
        await first.DisposeAsync();

        // The absent member would keep a first copy from ending.
        var other = await shop.StartAsync(options => options with
        {
            ApplicationName = "other",
            Bootstrap = [address],
            Members = [P256Signer.Generate().Self],
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromHours(1) },
        });
        await other.JoinAsync(TopicRef.Public(Name));

        await Cluster.UntilAsync(
            async () => await StoreOf(other).ReadersAsync(topic, default)
                is [{ Name: RemovalMarks.AnyClass }],
            () => "The new seat has not only the shared mark.");
        Assert.Equal(
            0L,
            await shop.QueryAsync(
                $"SELECT count(*) FROM gossip_seats.actor_progress WHERE seat = {SeatOf(other)}"));
    }

    [StoreFact]
    public async Task A_new_version_handles_only_the_messages_that_the_old_one_could_not_read()
    {
        await using var shop = await CreateAsync(server);
        var previous = await shop.StartAsync();
        await previous.AttachAsync(Topic, "billing", () => new Billing([]));
        await previous.PublishAsync(Topic, new Order(1));
        await previous.PublishAsync(Name, [WithRefund().Write(new Refund(2))]);
        var third = await previous.PublishAsync(Topic, new Order(3));
        await previous.WaitForActorAsync("billing", third);
        await previous.DisposeAsync();

        string[][] expected = [["1 again", "-2", "3 again"], ["1 again", "-2 again", "3 again"]];
        foreach (var (run, calls) in expected.Index())
        {
            ConcurrentQueue<string> handled = [];
            var next = await shop.StartAsync(parts: new() { Messages = WithRefund() });
            await next.AttachAsync(Topic, "billing", () => new Billing(handled));
            await next.WaitForActorAsync("billing", await next.PublishAsync(Topic, new Order(4)));

            Assert.Equal(calls, handled.Take(3));
            Assert.Equal(4 + run, await CountAsync(next, Output));
            await next.DisposeAsync();
        }

        static MessageTypes WithRefund()
        {
            var types = new MessageTypes();
            types.Add<Refund>("refund");
            return types;
        }
    }

    [StoreFact]
    public async Task A_copy_adds_to_the_events_of_an_actor_but_never_replaces_its_own()
    {
        await using var shop = await CreateAsync(server);
        var (one, inOne) = await StartSumAsync();
        await inOne.Ask<string>(new EventWriter.Written(100), Patience);
        var (two, inTwo) = await StartSumAsync();
        await inTwo.Ask<string>(new EventWriter.Written(20), Patience);

        await one.DisposeAsync();
        (one, inOne) = await StartSumAsync();
        Assert.Equal("120 after 0", await inOne.Ask<string>(0, Patience));

        await inOne.Ask<string>(new EventWriter.Written(3), Patience);
        await one.DisposeAsync();
        await inTwo.Ask<string>(new EventWriter.Written(4000), Patience);
        await two.WaitForActorAsync("sum", await two.PublishAsync(Topic, new Order(50_000)));
        await two.DisposeAsync();
        await shop.AgeAsync(SeatOf(two), "1 hour");

        (_, inOne) = await StartSumAsync();
        Assert.Equal("50123 after 1", await inOne.Ask<string>(0, Patience));

        async Task<(GossipNode, IActorRef)> StartSumAsync()
        {
            var node = await shop.StartAsync();
            return (node, await node.AttachAsync(Topic, "sum", () => new Sum()));
        }
    }

    [StoreFact]
    public async Task A_copy_undoes_neither_a_reset_nor_a_removal_and_a_finished_reset_ends()
    {
        await using var shop = await CreateAsync(server);
        var nodes = await OneStoreTests.StartConnectedAsync(shop, 2);
        string[] names = ["finished", "removed", "reset"];
        for (var i = 0; i < 5; i++)
        {
            await nodes[0].PublishAsync(Topic, new Order(i));
        }

        foreach (var node in nodes)
        {
            await ReadAsync(node, 5);
            foreach (var name in names)
            {
                await (await node.SubscribeAsync(Name, name)).AcknowledgeAsync(3);
            }
        }

        await nodes[0].UnsubscribeAsync(Name, "removed");
        await (await nodes[0].SubscribeAsync(Name, "reset")).ResetAsync(1);
        var finished = await nodes[0].SubscribeAsync(Name, "finished");
        await finished.ResetAsync(0);
        await finished.AcknowledgeAsync(3);
        await (await nodes[1].SubscribeAsync(Name, "finished")).AcknowledgeAsync(5);

        // The end of a hold of a replay is no removal of a subscription.
        var (topic, hold) = (TopicRef.Public(Name).Id, $"\treplay/sum/{long.MaxValue}/1");
        foreach (var node in nodes)
        {
            await StoreOf(node).WriteReaderAsync(topic, new(hold, 0), default);
        }

        await StoreOf(nodes[0]).RemoveReaderAsync(topic, hold, default);
        Assert.Equal(
            names.Select(name => $"\treset/{name}"),
            (await StoreOf(nodes[0]).ReadersAsync(topic, default)).Select(mark => mark.Name)
                .Where(name => name.StartsWith("\tre", StringComparison.Ordinal)));

        await ExpectAsync(await shop.StartAsync());
        foreach (var node in nodes)
        {
            await node.DisposeAsync();
            await shop.AgeAsync(SeatOf(node), "0 seconds");
            var restarted = await shop.StartAsync();
            Assert.Equal(SeatOf(node), SeatOf(restarted));
            await ExpectAsync(restarted);
        }

        static async Task ExpectAsync(GossipNode node) => Assert.Equal(
            [("finished", 5L), ("reset", 1L)],
            (await node.SubscriptionsAsync(Name)).Select(one => (one.Name, one.Position)));
    }

    [StoreFact]
    public async Task One_running_instance_makes_the_pending_calls_of_a_vacant_seat()
    {
        await using var shop = await CreateAsync(server);
        var nodes = await OneStoreTests.StartConnectedAsync(shop, 3);
        ConcurrentQueue<string> calls = [];
        var isDown = false;
        var entities = await Task.WhenAll(nodes.Select(
            node => node.AttachEntitiesAsync(Name, CreateParcel())));
        var vacant = nodes[0].Seats!.View.Own;
        await entities[0].AskAsync<int>("done", new Shipped());
        await Cluster.UntilAsync(async () => !await IsNeededAsync(), () => "The call is not made.");

        Volatile.Write(ref isDown, true);
        await entities[0].AskAsync<int>("first", new Shipped());
        await entities[0].AskAsync<int>("second", new Shipped());
        await nodes[0].DisposeAsync();
        await Cluster.UntilAsync(
            async () => await CountInheritedAsync() == 1, () => "Nobody has taken the calls over.");
        Assert.True(await IsNeededAsync());

        // The duty moves on with the next deployment, and the seat's next instance leaves it alone.
        var heir = (int)(await shop.QueryAsync(
            "SELECT seat FROM gossip_seats.subscriptions WHERE name LIKE 'effects/%/%'"))!;
        var again = await shop.StartAsync();
        Assert.Equal(vacant.Id, SeatOf(again));
        var own = await again.AttachEntitiesAsync(Name, CreateParcel());
        await nodes.Single(node => SeatOf(node) == heir).DisposeAsync();
        nodes[1] = again;
        Volatile.Write(ref isDown, false);
        await Cluster.UntilAsync(
            async () => await CountInheritedAsync() == 0, () => "The calls are not made.");
        await own.AskAsync<int>("new", new Shipped());
        await Cluster.UntilAsync(async () => !await IsNeededAsync(), () => "A call is pending.");

        Assert.Equal(["done", "first", "second", "new"], calls);

        Parcel CreateParcel() => new(calls, () => Volatile.Read(ref isDown));

        async Task<long> CountInheritedAsync() => (long)(await shop.QueryAsync(
            "SELECT count(*) FROM gossip_seats.subscriptions WHERE name LIKE 'effects/%/%'"))!;

        Task<bool> IsNeededAsync() => StoreOf(nodes[1]).Writer
            .WithAsync((session, _) => SeatEffects.ArePending(session, vacant), default);
    }

    [StoreFact]
    public async Task A_vacant_seat_is_needed_while_it_is_further_than_the_running_one()
    {
        await using var shop = await CreateAsync(server);
        var nodes = await OneStoreTests.StartConnectedAsync(shop, 2);
        var (running, vacant) = (nodes[0], nodes[1].Seats!.View.Own);
        var receipt = await nodes[1].PublishAsync(Topic, new Order(1));
        Assert.False(await IsNeededAsync());

        await (await nodes[1].SubscribeAsync(Name, "mail")).AcknowledgeAsync(1);
        Assert.True(await IsNeededAsync());
        await ReadAsync(running, 1);
        await (await running.SubscribeAsync(Name, "mail")).AcknowledgeAsync(1);
        Assert.False(await IsNeededAsync());

        await nodes[1].AttachAsync(Topic, "billing", () => new Billing([]));
        await nodes[1].WaitForActorAsync("billing", receipt);
        await nodes[1].DisposeAsync();
        Assert.True(await IsNeededAsync());
        await running.AttachAsync(Topic, "billing", () => new Billing([]));
        await Cluster.UntilAsync(async () => !await IsNeededAsync(), () => "It is still needed.");

        Task<bool> IsNeededAsync() => StoreOf(running).Writer.WithAsync(
            (session, _) => FormerSeats.IsNeeded(session, vacant, SeatOf(running)), default);
    }

    [StoreFact]
    public async Task A_fork_of_a_vacant_seat_is_published_once_and_repeats_in_no_subscription()
    {
        await using var shop = await CreateAsync(server);
        var (author, relay) = (P256Signer.Generate(), P256Signer.Generate());
        var nodes = await OneStoreTests.StartConnectedAsync(
            shop, 2,
            options => OneStoreTests.InNetworkOfDisks(options) with { Members = [relay.Self] });
        await shop.QueryAsync(
            "INSERT INTO gossip_seats.seats(network, application, did, private_key, format, "
            + $"holder, occupant, is_released) VALUES('{RigDefaults.Network}', 'job', "
            + $"'{author.Self}', '', {Seat.OneStoreFormat}, 1, 1, true)");
        await UntilAsync(
            () => nodes.All(node => node.Seats!.View.Vacant.Any()), "The seat is not listed.");
        await using var peer = await HostilePeer.MeetAsync(nodes[0], relay);
        var (forge, now) = (new Forge(author), TimeProvider.System.GetUtcNow());
        var paid = EntryFormat.EncodePayloads([nodes[0].Messages.Write("paid")]);
        await peer.PushAsync(forge.Write(
            1, EntryId.None, paid, header => header with { Time = now.ToUnixTimeMilliseconds() }));
        foreach (var node in nodes)
        {
            Assert.Equal("paid", await ReadNextAsync(node, "early"));
            await (await node.SubscribeAsync(Cluster.Topic, "early")).AcknowledgeAsync(1);
        }

        await peer.PushAsync(forge.Write(1, EntryId.None, "other branch"));
        await Cluster.UntilAsync(
            async () => await shop.QueryAsync(
                "SELECT count(*) FROM gossip_seats.topic_marks WHERE name LIKE '_withdrawn/%'")
                is 1L,
            () => "The message is not published again.");
        await nodes[0].PublishAsync("news", "later");

        foreach (var node in nodes.Append(await shop.StartAsync(OneStoreTests.InNetworkOfDisks)))
        {
            Assert.Equal("later", await ReadNextAsync(node, "early"));
            Assert.Equal("paid", await ReadNextAsync(node, $"late {SeatOf(node)}"));
            Assert.Equal(["paid", "later"], await Cluster.ReadAllAsync(node));
        }

        static async Task<string> ReadNextAsync(GossipNode node, string name)
        {
            using var deadline = new CancellationTokenSource(Patience);
            var options = new SubscribeOptions { Name = name, Start = StartAt.Beginning };
            return (await node.SubscribeAsync<string>("news", options, deadline.Token)
                .FirstAsync(deadline.Token)).Value;
        }
    }

    private static async Task<(GossipNode, ConcurrentQueue<string>, IActorRef)> StartBillingAsync(
        Instances shop)
    {
        ConcurrentQueue<string> handled = [];
        var node = await shop.StartAsync();
        await node.AttachAsync(Topic, "billing", () => new Billing(handled));
        return (node, handled, await node.AttachAsync(Topic, "sum", () => new Sum()));
    }

    private static async Task PublishAsync(GossipNode node, params int[] numbers)
    {
        foreach (var number in numbers)
        {
            var receipt = await node.PublishAsync(Topic, new Order(number));
            await node.WaitForActorAsync("billing", receipt).WaitAsync(Patience);
            await node.WaitForActorAsync("sum", receipt).WaitAsync(Patience);
        }
    }

    private sealed record Refund(int Number);

    [EventName("shipped")]
    private sealed record Shipped;

    /// <summary>It has no state, so each start replays all messages.</summary>
    private sealed class Billing(ConcurrentQueue<string> handled) : TopicActor<object>
    {
        protected override Task OnMessageAsync(object message, CancellationToken stop)
        {
            var number = message is Refund refund ? -refund.Number : ((Order)message).Number;
            handled.Enqueue(IsReplaying ? $"{number} again" : $"{number}");
            PublishMessage(Output, new Order(number));
            return Task.CompletedTask;
        }
    }

    private sealed class Picky(ConcurrentQueue<int> handled, Predicate<int> fails)
        : TopicActor<Order>
    {
        protected override Task OnMessageAsync(Order message, CancellationToken stop)
        {
            handled.Enqueue(
                fails(message.Number) ? throw new IOException("It is down.") : message.Number);
            return Task.CompletedTask;
        }
    }

    /// <summary>Replies with its state, and with the number of messages that this instance got.
    /// </summary>
    private sealed class Sum : TopicActor<Order>
    {
        private int _sum;
        private int _received;

        public Sum()
        {
            State(() => _sum, sum => _sum = sum);
            Receive<int>(_ => Sender.Tell($"{_sum} after {_received}"));
            ReceiveAsync<EventWriter.Written>(async written =>
            {
                var sender = Sender;
                await PersistAsync(written);
                sender.Tell("stored");
            });
        }

        protected override void OnEvent(object persisted) =>
            _sum += ((EventWriter.Written)persisted).Number;

        protected override Task OnMessageAsync(Order message, CancellationToken stop)
        {
            (_sum, _received) = (_sum + message.Number, _received + 1);
            return Task.CompletedTask;
        }
    }

    private sealed class Parcel(ConcurrentQueue<string> calls, Func<bool> isDown)
        : ReplicatedEntity<Shipped, Shipped, int>
    {
        protected internal override int Empty => 0;

        protected internal override Decision Decide(int state, Shipped command) => Store(command);

        protected internal override int Apply(int state, Shipped change, EventContext context) => 1;

        protected internal override Task OnStoredAsync(
            StoredEvent<Shipped, int> stored, CancellationToken stop)
        {
            calls.Enqueue(isDown() ? throw new IOException("It is down.") : stored.Id);
            return Task.CompletedTask;
        }
    }
}
