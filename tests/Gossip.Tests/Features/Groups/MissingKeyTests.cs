using Gossip.Actors;
using Gossip.Actors.Hosting;
using static Gossip.Tests.Groups.Deployments;

namespace Gossip.Tests.Groups;

/// <summary>Messages whose publisher does not call <c>PartitionBy</c>.</summary>
[Row("G54")]
[Slow]
public sealed class MissingKeyTests
{
    private const string Missing = "partition-key-missing";

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_problem_names_the_publisher_until_it_sets_keys_or_is_silent(bool isFixed)
    {
        await using var apps = new Deployments();
        var consumer = await StartConsumerAsync(apps, GroupRig.Options);
        var publisher = await apps.StartAsync("b", "ordering", Register, consumer);
        await publisher.PublishAsync(Topic, new Placed("ada"));

        var problem = await ProblemAsync(consumer, Missing);
        Assert.Contains($"Placed from the node {publisher.Did}", problem.Message);
        await consumer.PublishAsync(Topic, new Placed("from another publisher"));
        await apps.UntilHandledAsync("billing", 2);
        Assert.NotNull(ProblemOf(consumer, Missing));

        await apps.StopAsync(publisher);
        if (isFixed)
        {
            publisher = await apps.StartAsync("b", "ordering", RegisterWithKey, consumer);
            await publisher.PublishAsync(Topic, new Placed("ada"));
            await apps.UntilHandledAsync("billing", 3);
        }
        else
        {
            apps.Clock.Skip(TimeSpan.FromHours(1));
        }

        Assert.Null(ProblemOf(consumer, Missing));
    }

    [Theory, InlineData(null, false), InlineData("", false), InlineData("ada", true)]
    public async Task A_message_that_needs_no_key_is_no_problem(string? customer, bool isOrdered)
    {
        await using var apps = new Deployments();
        var consumer =
            await StartConsumerAsync(apps, GroupRig.Options with { RunOnOneNode = isOrdered });
        var publisher = await apps.StartAsync("b", "ordering", Register, consumer);

        await publisher.PublishAsync(Topic, new Placed(customer));

        await apps.UntilHandledAsync("billing", 1);
        Assert.Null(ProblemOf(consumer, Missing));
    }

    [Fact]
    public async Task Corrected_types_leave_room_for_the_report_of_another()
    {
        await using var apps = new Deployments();
        Action<GossipBuilder> types = Register;
        List<Placed> corrected = [];
        Add<byte>();
        Add<short>();
        Add<int>();
        Add<long>();
        Add<bool>();
        Add<char>();
        Add<float>();
        Add<double>();
        var consumer = await apps.StartAsync("a", "billing", types + (gossip => gossip
            .PartitionBy<Placed>(order => order.Customer)
            .WithConsumerGroup<Biller, Placed>(Topic, "g", GroupRig.Options)));
        var publisher = await apps.StartAsync("b", "ordering", types, consumer);
        await PublishAsync(corrected, key: null);
        await PublishAsync(corrected, "ada");
        Assert.Null(ProblemOf(consumer, Missing));

        await PublishAsync([new("ada")], key: null);

        Assert.NotNull(ProblemOf(consumer, Missing));

        void Add<T>()
        {
            types += gossip => gossip.AddMessage<Variant<T>>(typeof(T).Name);
            corrected.Add(new Variant<T>("ada"));
        }

        async Task PublishAsync(List<Placed> orders, string? key)
        {
            var handled = apps.Handled.Count + orders.Count;
            await Task.WhenAll(orders.Select(order =>
                publisher.PublishAsync(Topic, order, new PublishOptions { PartitionKey = key })));
            await apps.UntilHandledAsync("billing", handled);
        }
    }

    private static void Register(GossipBuilder gossip) => gossip.AddMessage<Placed>("placed");

    /// <summary>The function throws for an empty name.</summary>
    private static void RegisterWithKey(GossipBuilder gossip) =>
        Register(gossip.PartitionBy<Placed>(order => order.Customer?[..1]));

    private static Task<GossipNode> StartConsumerAsync(
        Deployments apps, ConsumerGroupOptions options) => apps.StartAsync(
        "a", "billing",
        gossip => RegisterWithKey(gossip.WithConsumerGroup<Biller, Placed>(Topic, "g", options)));

    internal record Placed(string? Customer);

    internal sealed record Variant<T>(string? Customer) : Placed(Customer);

    internal sealed class Biller(Deployments apps) : IMessageHandler<Placed>
    {
        public Task HandleAsync(Message<Placed> message, CancellationToken cancellationToken)
        {
            apps.Handled.Enqueue(("billing", message.Id));
            return Task.CompletedTask;
        }
    }
}
