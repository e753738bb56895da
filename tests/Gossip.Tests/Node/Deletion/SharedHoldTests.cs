using Gossip.Actors;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;
using Gossip.Tests.Seats;
using Gossip.Tests.Storage;
using static Gossip.Tests.Holds.HoldRig;

namespace Gossip.Tests.Holds;

/// <summary>What an instance spares for the consumers of others in a shared database.</summary>
[Row("G57")]
[Slow]
public sealed class SharedHoldTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private static readonly TopicName Topic = new(Orders);

    private Instances _all = null!;

    public async Task InitializeAsync() => _all = await Instances.CreateAsync(server);

    public async Task DisposeAsync() => await _all.DisposeAsync();

    [StoreFact]
    public async Task The_group_of_a_service_that_is_scaled_to_zero_misses_nothing()
    {
        var billing = await StartAsync("billing", Brief);
        await RunGroupAsync(billing, "billing");
        await billing.DisposeAsync();
        var shop = await StartAsync("shop", Brief);

        await PublishAsync(shop, "123");

        await UntilHeldAsync(shop, "group/billing");
        List<char> handled = [];
        await RunGroupAsync(await StartAsync("billing", Brief), "billing", handled: handled);
        Assert.Equal("123", string.Concat(handled.Order()));
        await UntilStoredAsync(shop, "");
    }

    [StoreFact]
    public async Task A_subscription_of_another_service_stops_the_publishers_until_it_is_removed()
    {
        var (audit, shop) = (await StartAsync("audit", Small), await StartAsync("shop", Small));
        await audit.SubscribeAsync(Topic, "ledger");
        var second = await StartAsync("audit", Small);
        await PublishAsync(shop, "1");

        await FillAsync(shop);

        await UntilHeldAsync(shop, "subscription/audit/ledger", "topic-full");
        Assert.StartsWith("1", await ReadAsync(shop));
        await audit.DisposeAsync();
        await second.UnsubscribeAsync(Topic, "ledger");
        await UntilStoredAsync(shop, "9999");
    }

    [StoreFact]
    public async Task Only_the_instances_that_read_a_subscription_hold_messages_for_it()
    {
        var (slow, fast) = (await StartAsync("audit", Brief), await StartAsync("audit", Brief));
        var behind = await slow.SubscribeAsync(Topic, "ledger");
        var ahead = await fast.SubscribeAsync(Topic, "ledger");
        await StartAsync("audit", Brief);
        var positions = await PublishAsync(fast, "12345");
        await UntilStoredAsync(slow, "12345");

        await ahead.AcknowledgeAsync(positions[3]);
        await behind.AcknowledgeAsync(positions[1]);

        await UntilStoredAsync(fast, "345");
        await slow.DisposeAsync();
        await UntilStoredAsync(fast, "5");
    }

    [StoreFact]
    public async Task Unread_messages_are_dropped_only_if_every_service_has_chosen_that()
    {
        var chosen = Brief with { Topics = [new(Orders) { Keep = Brief.Keep }] };
        var (audit, shop) = (await StartAsync("audit", Brief), await StartAsync("shop", chosen));
        await audit.SubscribeAsync(Topic, "ledger");
        await PublishAsync(shop, "123");
        await UntilHeldAsync(shop, "subscription/audit/ledger");
        Assert.Equal("123", await ReadAsync(shop));

        await audit.DisposeAsync();
        await StartAsync("audit", chosen);

        await UntilStoredAsync(shop, "");
    }

    [StoreFact]
    public async Task A_parked_actor_of_another_service_misses_nothing()
    {
        var (audit, shop) = (await StartAsync("audit", Brief), await StartAsync("shop", Brief));
        await audit.AttachAsync(
            Orders, "broken", () => new Broken(), new() { OnFailure = FailurePolicy.StayParked });
        await Cluster.UntilAsync(
            async () => (await Instances.StoreOf(shop).ReadTermsAsync(null, default))
                .SelectMany(seats => seats).Any(s => s.Terms?.Find(HoldKind.Actors) is not null),
            () => "The actor is unknown.");

        await PublishAsync(shop, "123");

        await UntilHeldAsync(shop, "actor/audit");
        Assert.Equal("123", await ReadAsync(shop));
    }

    [StoreFact]
    public async Task A_deletion_that_was_planned_before_an_actor_parked_deletes_nothing()
    {
        var never = Brief with { SweepInterval = TimeSpan.FromHours(1) };
        var shop = await StartAsync("shop", never with { Keep = TimeSpan.FromDays(1) });
        var audit = await StartAsync("audit", Brief);
        await audit.AttachAsync(
            Orders, "broken", () => new Broken(), new() { OnFailure = FailurePolicy.StayParked });
        var (topic, holds) = (shop.IdOf(Topic), shop.Seats!.Others.Holds);
        await UntilTermsAsync(shop, terms => terms.Limits.IsBounded && terms.ActorHolds.Any());
        await holds.ApplyAsync(new(topic, []), holds.ClockJumps, default);

        await PublishAsync(shop, "123");
        var page = await Instances.StoreOf(shop).ReadDeliveredAsync(topic, 0, 3, 9999, default);
        var last = page[^1].Entry.Dot;
        await UntilTermsAsync(
            shop, terms => terms.ActorHolds.All(hold => hold.FloorOf(last.Log) > last.Seq));

        Assert.Empty(await holds.ClipAsync(topic, [last], default));
    }

    [StoreFact]
    public async Task A_resumed_actor_holds_its_messages_until_it_has_caught_up()
    {
        var (audit, shop) = (await StartAsync("audit", Brief), await StartAsync("shop", Brief));
        var (entered, repaired) = (new TaskCompletionSource(), new TaskCompletionSource());
        var isBroken = true;
        await audit.AttachAsync(
            Orders, "slow", () => isBroken ? new Broken() : (TopicActor)new Slow(entered, repaired),
            new() { OnFailure = FailurePolicy.StayParked });
        await UntilTermsAsync(shop, terms => terms.ActorHolds.Any());
        await PublishAsync(shop, "123");
        await UntilHeldAsync(shop, "actor/audit");

        isBroken = false;
        await audit.ResumeActorAsync(Topic, "slow", skip: false);
        await entered.Task;

        // The instance stores its holds together with the names of its subscriptions.
        await audit.SubscribeAsync(Topic, "marker");
        var terms = await UntilTermsAsync(
            shop, all => all.Seats.Any(seat => seat.Terms?.Subscriptions.Any() == true));
        Assert.Equal(0, Assert.Single(terms.RestingHolds).End);
        repaired.SetResult();
        await UntilTermsAsync(shop, all => !all.RestingHolds.Any());
    }

    [StoreFact]
    public async Task The_archive_of_one_service_holds_messages_against_the_others()
    {
        var archive = Did.Parse(FleetNodes.NewDid());
        await (await StartAsync("audit", Brief with { Archives = [archive] })).DisposeAsync();
        var shop = await StartAsync("shop", Brief);

        await PublishAsync(shop, "123");

        await UntilHeldAsync(shop, $"archive/{archive}");
    }

    private static async Task<TopicTerms> UntilTermsAsync(
        GossipNode node, Func<TopicTerms, bool> isReached)
    {
        TopicTerms? terms = null;
        await Cluster.UntilAsync(
            async () => isReached(
                terms = await node.Seats!.Others.Holds.ReadAsync(node.IdOf(Topic), default)),
            () => "The seats have not stored the expected terms.");
        return terms!;
    }

    private Task<GossipNode> StartAsync(string application, GossipRetentionOptions retention) =>
        _all.StartAsync(options => options with
        {
            ApplicationName = application,
            Retention = retention,
            Topics = [Topic],
        });

    private sealed class Broken : TopicActor
    {
        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop) =>
            throw new InvalidOperationException("It fails on purpose.");
    }

    private sealed class Slow(TaskCompletionSource entered, TaskCompletionSource end) : TopicActor
    {
        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
        {
            entered.TrySetResult();
            return end.Task.WaitAsync(stop);
        }
    }
}
