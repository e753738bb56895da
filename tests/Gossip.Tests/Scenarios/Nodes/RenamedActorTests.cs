using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Hosting;
using Gossip.Tests.Groups;
using Gossip.Tests.Storage;
using static Gossip.Tests.Groups.Deployments;

namespace Gossip.Tests.Nodes;

/// <summary>Topic actors and entity classes that a deployment has renamed.</summary>
[Row("G54")]
[Slow]
public sealed class RenamedActorTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Renamed = "actor-renamed";

    [Theory]
    [InlineData("the old name", 2)]
    [InlineData("resume", 3)]
    [InlineData("both", 4)]
    public async Task A_renamed_actor_is_parked_until_a_remedy(string remedy, int handled)
    {
        await using var apps = new Deployments();
        await apps.StopAsync(await StartWithHistoryAsync(apps, "totals"));
        var node = await apps.StartAsync("a", "shop", Actor<Sales>("sums"));
        await ProblemAsync(node, Renamed);

        // Neither time nor a restart ends the wait.
        node.ReportAbsentActors();
        await apps.StopAsync(node);
        node = await apps.StartAsync("a", "shop", Actor<Sales>("sums"));
        var problem = await ProblemAsync(node, Renamed);
        Assert.Contains("restore the name 'totals'", problem.Remedy);
        Assert.Contains($"gossip actor resume {Topic} sums", problem.Remedy);
        Assert.Single(apps.Handled);

        if (remedy == "resume")
        {
            await node.ResumeActorAsync(new(Topic), "sums", skip: false);
        }
        else
        {
            await apps.StopAsync(node);
            node = await apps.StartAsync(
                "a", "shop",
                (remedy == "both" ? Actor<Sales>("sums") : null) + Actor<Sales>("totals"));
        }

        await node.PublishAsync(Topic, "later");
        await node.WaitUntilIdleAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(handled, apps.Handled.Count);
        Assert.Null(ProblemOf(node, Renamed));
    }

    [Theory, InlineData(null, true), InlineData("totals", false)]
    public async Task Another_class_is_a_rename_only_if_the_classes_give_the_names(
        string? name, bool isRenamed)
    {
        await using var apps = new Deployments();
        await apps.StopAsync(await StartWithHistoryAsync(apps, name));

        var node = await apps.StartAsync("a", "shop", Actor<Revenue>(null));

        await (isRenamed ? ProblemAsync(node, Renamed) : apps.UntilHandledAsync("shop", 2));
        Assert.Equal(isRenamed ? 1 : 2, apps.Handled.Count);
    }

    [Fact]
    public async Task A_deliberate_replacement_can_be_rolled_back()
    {
        await using var apps = new Deployments();
        await apps.StopAsync(await StartWithHistoryAsync(apps, null));
        var node = await apps.StartAsync("a", "shop", Actor<Revenue>(null));
        await ProblemAsync(node, Renamed);
        await node.ResumeActorAsync(new(Topic), nameof(Revenue), skip: false);
        await apps.UntilHandledAsync("shop", 2);
        node.ReportAbsentActors();
        await apps.StopAsync(node);

        node = await apps.StartAsync("a", "shop", Actor<Sales>(null));

        await node.WaitForActorAsync(nameof(Sales), await node.PublishAsync(Topic, "later"));
        Assert.Equal(3, apps.Handled.Count);
    }

    [Quick]
    [Fact]
    public async Task A_renamed_entity_class_refuses_commands_until_it_has_its_old_name()
    {
        await using var apps = new Deployments();
        var node = await apps.StartAsync("a", "shop", g => g.WithReplicatedEntity<Cart>(Topic));
        Assert.Equal(new(1), await AddAsync<Cart>());
        await apps.StopAsync(node);

        node = await apps.StartAsync("a", "shop", g => g.WithReplicatedEntity<Basket>(Topic));
        var refusal = await Assert.ThrowsAsync<GossipException>(AddAsync<Basket>);
        Assert.Equal("actor-parked", refusal.Code);
        Assert.Contains("'Cart'", (await ProblemAsync(node, Renamed)).Remedy);
        await apps.StopAsync(node);

        node = await apps.StartAsync("a", "shop", g => g.WithReplicatedEntity<NamedBasket>(Topic));
        Assert.Equal(new(2), await AddAsync<NamedBasket>());

        Task<Items> AddAsync<T>()
            where T : ReplicatedEntity =>
            AttachedEntities.In(node.System).Get<T>().AskAsync<Items>(new("id", "add"));
    }

    [StoreFact]
    public async Task A_new_seat_learns_the_old_name_from_the_other_seats_of_its_application()
    {
        await using var apps = new Deployments { Database = await server.CreateDatabaseAsync() };
        await apps.StopAsync(await StartWithHistoryAsync(apps, "totals"));
        await apps.StartAsync("", "shop", Actor<Sales>("totals"));

        await ProblemAsync(await apps.StartAsync("", "shop", Actor<Sales>("sums")), Renamed);
        await apps.StartAsync("", "reports", Actor<Sales>("sums"));

        await apps.UntilHandledAsync("shop", 2);
    }

    private static Action<GossipBuilder> Actor<T>(string? name)
        where T : TopicActor => gossip => gossip.WithTopicActor<T>(Topic, name);

    private static async Task<GossipNode> StartWithHistoryAsync(Deployments apps, string? name)
    {
        var node = await apps.StartAsync("a", "shop", Actor<Sales>(name));
        await node.WaitForActorAsync(name ?? nameof(Sales), await node.PublishAsync(Topic, "sale"));
        return node;
    }

    internal class Sales : TopicActor<string>
    {
        private readonly Deployments _apps;

        public Sales(Deployments apps)
        {
            _apps = apps;
            Stateless();
        }

        protected override Task OnMessageAsync(string message, CancellationToken stop)
        {
            _apps.Handled.Enqueue(("shop", message));
            return Task.CompletedTask;
        }
    }

    internal sealed class Revenue(Deployments apps) : Sales(apps);

    [EventName("item-added")]
    internal sealed record ItemAdded;

    internal sealed record Items(int Count);

    internal class Cart : ReplicatedEntity<string, ItemAdded, Items>
    {
        protected internal override Items Empty { get; } = new(0);

        protected internal override Decision Decide(Items state, string command) =>
            Store(new ItemAdded());

        protected internal override Items Apply(
            Items state, ItemAdded change, EventContext context) => new(state.Count + 1);
    }

    internal sealed class Basket : Cart;

    internal sealed class NamedBasket : Cart
    {
        protected internal override string TypeName => nameof(Cart);
    }
}
