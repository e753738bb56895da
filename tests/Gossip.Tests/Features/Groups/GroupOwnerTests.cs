using Gossip.Actors;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Hosting;
using Gossip.Actors.Storage;
using Gossip.Tests.Storage;
using static Gossip.Tests.Groups.Deployments;
using static Gossip.Tests.Groups.GroupRig;

namespace Gossip.Tests.Groups;

/// <summary>Groups that belong to another application, or that were renamed.</summary>
[Row("G54")]
[Slow]
public sealed class GroupOwnerTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Foreign = "group-other-application";
    private const string Renamed = "group-renamed";
    private const string Name = "order-handler";

    /// <summary>It begins only when it has heard of a running worker.</summary>
    private static readonly ConsumerGroupOptions Patient =
        Options with { JoinTimeout = TimeSpan.FromHours(1) };

    [Quick]
    [Fact]
    public async Task A_second_application_waits_until_its_group_has_another_name()
    {
        await using var apps = new Deployments();
        var billing = await StartWithHistoryAsync(apps);
        var shipping = await apps.StartAsync("b", "shipping", Group(Name, Patient), billing);

        var problem = await ProblemAsync(shipping, Foreign);
        await shipping.PublishManyAsync(Topic, Numbers(10, 10));
        await apps.UntilHandledAsync("billing", 20);

        Assert.Contains("'billing'", problem.Message);
        Assert.Empty(apps.HandledBy("shipping"));
        Assert.Null(ProblemOf(billing, Foreign));
        Assert.Single(billing.Groups.Find(Topic, Name)!.Workers);

        await apps.StopAsync(shipping);
        await apps.StartAsync("b", "shipping", Group("shipping"), billing);
        await apps.UntilHandledAsync("shipping", 20);
        Assert.Equal(Numbers(0, 20), apps.HandledBy("shipping"));
        Assert.Equal(Numbers(0, 20), apps.HandledBy("billing"));
    }

    [Fact]
    public async Task The_owner_survives_a_reset_and_a_restart_and_its_name_ends_the_wait()
    {
        await using var apps = new Deployments();
        var node = await StartWithHistoryAsync(apps);
        await node.Groups.ResetAsync(Topic, Name, StartAt.Now);
        await apps.StopAsync(node);

        node = await apps.StartAsync("a", "shipping", Group(Name));
        await node.PublishAsync(Topic, "0010");
        var problem = await ProblemAsync(node, Foreign);
        Assert.Contains("set ApplicationName to 'billing'", problem.Remedy);
        await apps.StopAsync(node);

        // The class of the handler may change.
        await apps.StartAsync("a", "billing", gossip =>
            gossip.WithConsumerGroup<OtherHandler, string>(Topic, Name, Options));
        await apps.UntilHandledAsync("billing", 11);
        Assert.Equal(Numbers(0, 11), apps.Handled.Select(each => each.Message).Order());
    }

    [Fact]
    public async Task The_owner_survives_a_release_that_rewrites_the_group_without_it()
    {
        await using var apps = new Deployments();
        await apps.StopAsync(await StartWithHistoryAsync(apps));
        await using (var store = await SqliteStore.OpenAsync(apps.DirectoryOf("a"), default))
        {
            // Release 0.6.0 reads each row that has no changes as a group, and drops new fields.
            IGroupStore groups = store;
            var (id, row) = Assert.Single(
                await groups.ReadGroupsAsync(default), row => !GroupRows.IsChanges(row.Group));
            var state = GroupStatusFormat.DecodeStored(row)! with { Owner = null };
            await groups.WriteGroupAsync(id, GroupStatusFormat.EncodeStored(state), default);
        }

        await ProblemAsync(await apps.StartAsync("a", "shipping", Group(Name)), Foreign);
    }

    [Fact]
    public async Task A_group_without_an_owner_gets_its_first_registered_worker()
    {
        await using var apps = new Deployments();
        var rig = new GroupRig(Topic, Name);
        var old = await apps.StartAsync("a", "old", _ => { });
        await rig.JoinAsync(old, "old");
        await rig.PublishAsync(old, "before");
        await rig.FinishedAsync(1, old);

        var billing = await apps.StartAsync("b", "billing", Group(Name, Patient), old);
        await rig.DividedAsync(billing, workers: 2);
        var shipping = await apps.StartAsync("c", "shipping", Group(Name, Patient), old);

        Assert.Contains("'billing'", (await ProblemAsync(shipping, Foreign)).Message);
        Assert.Empty(apps.Handled);
    }

    [Fact]
    public async Task The_owner_gets_the_messages_that_another_application_handled_in_a_partition()
    {
        await using var apps = new Deployments();
        var billing = await StartWithHistoryAsync(apps);
        var shipping = await apps.StartAsync("b", "shipping", Group(Name));
        await shipping.PublishManyAsync(Topic, Numbers(10, 10));
        await shipping.Groups.WaitUntilIdleAsync(Topic, Name);

        shipping.Discover(billing.Address!);
        await ProblemAsync(shipping, Foreign);
        await shipping.PublishManyAsync(Topic, Numbers(20, 10));

        await apps.UntilHandledAsync("billing", 30);
        Assert.Equal(Numbers(0, 30), apps.HandledBy("billing"));
        Assert.Equal(Numbers(10, 10), apps.HandledBy("shipping"));
    }

    [Fact]
    public async Task A_group_moves_to_another_application_in_a_deployment_that_can_be_rolled_back()
    {
        await using var apps = new Deployments();
        var rig = new GroupRig(Topic, Name);
        var billing = await StartWithHistoryAsync(apps);
        var moving = Patient with { FormerApplicationName = "billing" };
        var payment = await apps.StartAsync("b", "payment", Group(Name, moving), billing);
        await rig.DividedAsync(payment, workers: 2);
        await apps.StopAsync(billing);
        billing = await apps.StartAsync("a", "billing", Group(Name, Patient), payment);
        await rig.DividedAsync(billing, workers: 2);

        await apps.StopAsync(payment);
        payment = await apps.StartAsync("b", "payment", Group(Name, Patient), billing);
        await ProblemAsync(billing, Foreign);
        await payment.PublishManyAsync(Topic, Numbers(10, 10));

        await apps.UntilHandledAsync("payment", 10);
        Assert.Equal(Numbers(10, 10), apps.HandledBy("payment"));
        Assert.Equal(Numbers(0, 10), apps.HandledBy("billing"));
    }

    [Theory]
    [InlineData("the old name", 11)]
    [InlineData("now", 11)]
    [InlineData("beginning", 21)]
    [InlineData("delete", 21)]
    [InlineData("both", 22)]
    public async Task A_renamed_group_waits_for_a_remedy(string remedy, int handled)
    {
        await using var apps = new Deployments();
        await apps.StopAsync(await StartWithHistoryAsync(apps));
        var node = await apps.StartAsync("a", "billing", Group("charging"));

        var problem = await ProblemAsync(node, Renamed);
        Assert.Contains($"gossip group delete {Topic} {Name}", problem.Remedy);
        Assert.Contains($"{problem}", node.Groups.Find(Topic, "charging")!.Problems);
        Assert.Equal(10, apps.Handled.Count);

        if (remedy == "delete")
        {
            await node.Groups.DeleteAsync(Topic, Name);
        }
        else
        {
            await apps.StopAsync(node);
            node = await apps.StartAsync("a", "billing", remedy switch
            {
                "the old name" => Group(Name),
                "now" => Group("charging", Options with { Start = StartAt.Now }),
                "beginning" => Group("charging", Options with { Start = StartAt.Beginning }),
                _ => Group("charging") + Group(Name),
            });
        }

        await node.PublishAsync(Topic, "later");
        await node.WaitUntilIdleAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(handled, apps.Handled.Count);
        Assert.Null(ProblemOf(node, Renamed));
    }

    [Fact]
    public async Task New_instances_learn_the_old_name_from_a_member_and_then_share_the_work()
    {
        await using var apps = new Deployments();
        await apps.StopAsync(await StartWithHistoryAsync(apps));
        var member = await apps.StartAsync("a", "billing", _ => { });
        var options = Options with
        {
            JoinTimeout = TimeSpan.FromSeconds(2),
            WorkerTimeout = TimeSpan.FromSeconds(30),
        };
        var one = await apps.StartAsync("b", "billing", Group("charging", options), member);
        var two = await apps.StartAsync("c", "billing", Group("charging", options), member, one);
        await ProblemAsync(one, Renamed);
        await ProblemAsync(two, Renamed);
        Assert.Equal(10, apps.Handled.Count);

        await member.Groups.DeleteAsync(Topic, Name);

        await new GroupRig(Topic, "charging").DividedAsync(one, workers: 2);
        await one.Groups.WaitUntilIdleAsync(Topic, "charging");
        Assert.Equal(20, apps.Handled.Count);
    }

    [Fact]
    public async Task A_renamed_group_that_began_alone_waits_when_it_meets_the_old_one()
    {
        await using var apps = new Deployments();
        var old = await StartWithHistoryAsync(apps);
        var node = await apps.StartAsync("b", "billing", Group("charging"));
        await new GroupRig(Topic, "charging").DividedAsync(node, workers: 1);

        node.Discover(old.Address!);

        Assert.Contains("gossip group reset", (await ProblemAsync(node, Renamed)).Remedy);
        await UntilAsync(() => node.Groups.Find(Topic, "charging")!.Lag > 0, () => "no lag");
        await node.Groups.ResetAsync(Topic, "charging", StartAt.Now);
        await apps.StopAsync(old);
        await node.PublishAsync(Topic, "0010");
        await node.Groups.WaitUntilIdleAsync(Topic, "charging");
        Assert.Equal(Numbers(0, 11), apps.HandledBy("billing"));
    }

    [Fact]
    public async Task The_renamed_group_of_a_pattern_waits_until_it_has_a_start()
    {
        await using var apps = new Deployments();
        var node = await apps.StartAsync("a", "billing", _ => { });
        var (pattern, first) = ($"site/*@{node.Did}", await CreateAsync("site/1"));
        await node.PublishAsync(first, "0000");
        await RestartAsync(Name, Options);
        await apps.UntilHandledAsync("billing", 1);

        await RestartAsync("charging", Options);
        Assert.Equal(first, (await ProblemAsync(node, Renamed)).Topic);
        await node.PublishAsync(await CreateAsync("site/2"), "0001");
        await apps.UntilHandledAsync("billing", 2);

        await RestartAsync("charging", Options with { Start = StartAt.Now });
        await node.PublishAsync(first, "0002");
        await node.Groups.WaitUntilIdleAsync(pattern, "charging");
        Assert.Equal(Numbers(0, 3), apps.HandledBy("billing"));

        async Task<string> CreateAsync(string label) =>
            $"{(await node.Policies.CreateAsync(label, new())).Name}";

        async Task RestartAsync(string group, ConsumerGroupOptions options)
        {
            await apps.StopAsync(node);
            node = await apps.StartAsync("a", "billing", gossip =>
                gossip.WithConsumerGroup<Handler, string>(pattern, group, options));
        }
    }

    [StoreFact]
    public async Task New_seats_learn_the_owner_and_the_old_name_from_a_vacant_one()
    {
        await using var apps = new Deployments { Database = await server.CreateDatabaseAsync() };
        var first = await StartWithHistoryAsync(apps);
        var other = await apps.StartAsync("", "billing", Group("charging"));
        await ProblemAsync(other, Renamed);
        await apps.StopAsync(other);
        await apps.StopAsync(first);

        await ProblemAsync(await apps.StartAsync("", "shipping", Group(Name)), Foreign);
        await ProblemAsync(await apps.StartAsync("", "billing", Group("charging")), Renamed);
        Assert.Equal(10, apps.Handled.Count);
    }

    [StoreFact]
    public async Task Of_two_applications_that_start_together_one_gets_all_messages()
    {
        await using var apps = new Deployments { Database = await server.CreateDatabaseAsync() };
        var publisher = await apps.StartAsync("", "ordering", _ => { });
        await publisher.PublishManyAsync(Topic, Numbers(0, 20));

        string[] names = ["billing", "shipping"];
        var nodes = await Task.WhenAll(
            names.Select(name => apps.StartAsync("", name, Group(Name, Patient))));

        var waiting = -1;
        await UntilAsync(
            () => (waiting = Array.FindIndex(nodes, n => ProblemOf(n, Foreign) is not null)) >= 0,
            () => "Neither waits.");
        await apps.UntilHandledAsync(names[1 - waiting], 20);
        Assert.Equal(Numbers(0, 20), apps.HandledBy(names[1 - waiting]));
    }

    private static Action<GossipBuilder> Group(string name, ConsumerGroupOptions? options = null) =>
        gossip => gossip.WithConsumerGroup<Handler, string>(Topic, name, options ?? Options);

    private static async Task<GossipNode> StartWithHistoryAsync(Deployments apps)
    {
        var node = await apps.StartAsync("a", "billing", Group(Name));
        await node.PublishManyAsync(Topic, Numbers(0, 10));
        await node.Groups.WaitUntilIdleAsync(Topic, Name);
        return node;
    }
}
