using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Features.TopicActors.Replay;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.TestKit;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using NodaTime;
using NodaTime.Serialization.SystemTextJson;

namespace Gossip.Tests.Library.Json;

/// <summary>An application's options apply to its messages, and earlier ones stay readable.
/// </summary>
[Row("G54")]
public sealed partial class JsonOptionsTests
{
    private static readonly GossipOptions InMemory = new() { Listen = null, AllowInMemory = true };
    private static readonly Stamped Paid = new(State.Paid, Instant.FromUtc(2027, 1, 8, 12, 0));

    private static readonly JsonSerializerOptions ByName =
        new JsonSerializerOptions(JsonSerializerDefaults.Web)
        {
            Converters = { new JsonStringEnumConverter() },
        }.ConfigureForNodaTime(DateTimeZoneProviders.Tzdb);

    private static readonly JsonSerializerOptions Snake = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Converters = { new JsonStringEnumConverter(allowIntegerValues: false) },
    };

    internal enum State { Open, Paid }

    [Fact]
    public void An_enum_is_written_and_read_by_name()
    {
        var types = new MessageTypes(ByName).Add<Changed>("m");

        Assert.Equal("""{"state":"Paid"}""", TextOf(types.Write(new Changed(State.Paid))));
        Assert.Equal(new Changed(State.Paid), Read(types, """{"state":"Paid"}"""));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow]
    public async Task A_host_applies_options_that_are_set_after_the_types(bool usesAkkaHosting)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        if (usesAkkaHosting)
        {
            builder.Services.AddGossipNode()
                .AddAkka("shop", akka => akka.WithGossip(InMemory, Register));
        }
        else
        {
            Register(builder.Services.AddGossip(InMemory));
        }

        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();
        await node.PublishAsync("orders", Paid);

        Assert.Equal(Paid, await FirstAsync<Stamped>(node));
        Assert.Equal(
            """{"state":"Paid","at":"2027-01-08T12:00:00Z"}""", await FirstAsync<string>(node));
        await host.StopAsync();
    }

    [Fact]
    [Slow]
    public async Task A_test_cluster_applies_the_options_of_its_types()
    {
        await using var cluster =
            await TestCluster.StartAsync(1, new MessageTypes(ByName).Add<Stamped>("m"));

        await cluster[0].Node.PublishAsync("orders", Paid);

        Assert.Equal(Paid, await FirstAsync<Stamped>(cluster[0].Node));
    }

    [Fact]
    public void A_process_without_a_node_applies_the_options()
    {
        var services = new ServiceCollection();
        Register(services.AddGossipMessages());
        using var provider = services.BuildServiceProvider();

        var message = provider.GetRequiredService<NodelessSerializer>()
            .Serialize("orders", OutgoingMessage.Of(Paid));

        Assert.Contains("\"Paid\"", Encoding.UTF8.GetString(message.Data.Span));
    }

    [Fact]
    public void Options_apply_to_the_types_of_all_parts_and_are_set_only_once()
    {
        var builder = new GossipBuilder()
            .WithParts(_ => new() { Messages = new MessageTypes().Add<Changed>("m") })
            .WithParts(_ => new() { Messages = new(ByName) })
            .AddMessage<Stamped>("stamped");
        using var services = new ServiceCollection().BuildServiceProvider();

        var types = builder.PartsOf(services).Messages;

        Assert.Equal("""{"state":"Paid"}""", TextOf(types.Write(new Changed(State.Paid))));
        builder.WithJsonOptions(ByName).PartsOf(services);
        var refusal = Assert.Throws<GossipException>(
            () => builder.WithJsonOptions(Snake).PartsOf(services));
        Assert.Equal("options-invalid", refusal.Code);
    }

    [Theory]
    [InlineData("""{"Id":1,"Lines":[{"UnitPrice":2,"State":1}]}""")]
    [InlineData("""{"Id":1,"Lines":[{"UnitPrice":2,"State":"Paid","Removed":1}]}""")]
    [InlineData("""{"id":1,"lines":[{"unit_price":2,"state":"Paid"}]}""")]
    public void Messages_and_events_from_before_the_options_are_read_whole(string json)
    {
        var types = new MessageTypes(Snake).Add<Order>("m");

        object[] read = [Read(types, json), types.Read(PayloadOf(json))];

        Assert.All(read.Cast<Order>(), order => Assert.Equal(
            (1, 2, State.Paid), (order.Id, order.Lines[0].UnitPrice, order.Lines[0].State)));
    }

    [Fact]
    public void An_event_from_before_camel_case_is_replayed_whole() => Assert.Equal(
        new Changed(State.Paid),
        new MessageTypes(ByName).Add<Changed>("m").Read(PayloadOf("""{"State":1}""")));

    [Fact]
    public void A_value_from_before_its_converter_is_read_unless_it_was_lost()
    {
        var opened = new Opened(new(9, 30));
        var before = TextOf(new MessageTypes().Add<Opened>("m").Write(opened));

        Assert.Equal(opened, Read(new MessageTypes(ByName).Add<Opened>("m"), before));
        Assert.Throws<JsonException>(
            () => Read(new MessageTypes(ByName).Add<Stamped>("m"), """{"State":1,"At":{}}"""));
    }

    [Fact]
    public void An_event_that_was_stored_without_its_value_is_replayed_with_the_converter()
    {
        var types = new MessageTypes(ByName).Add<Stamped>("m");
        using var log = new LoggedWarnings();
        types.WarnThrough(log);
        var stored = PayloadOf(JsonSerializer.Serialize(Paid));

        Assert.Equal(Paid with { At = default }, types.Read(stored));
        Assert.Equal(Paid with { At = default }, types.Find("m")!.ReadIncomplete!(stored.Data));
        Assert.Single(log.With("Stamped was read incompletely"));
        Assert.Throws<GossipException>(() => types.Read(PayloadOf("""{"at":"noon"}""")));
        Assert.Throws<GossipException>(() => types.Read(PayloadOf("""{"at":{"other":1}}""")));
    }

    [Fact]
    public void Invalid_JSON_is_not_read_as_an_earlier_message_without_its_members()
    {
        Assert.Throws<JsonException>(() => Read(
            new MessageTypes(Snake).Add<Order>("m"), """{"id":1,"lines":[{"unit_price":"?"}]}"""));
        Assert.Throws<JsonException>(
            () => Read(new MessageTypes(ByName).Add<Opened>("m"), """{"at":{"other":1}}"""));
    }

    [Fact]
    public void Options_that_would_change_data_do_not_apply()
    {
        var types = new MessageTypes(new()
        {
            DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
            DictionaryKeyPolicy = JsonNamingPolicy.CamelCase,
            IgnoreReadOnlyProperties = true,
            NumberHandling = JsonNumberHandling.WriteAsString,
            PreferredObjectCreationHandling = JsonObjectCreationHandling.Populate,
        }).Add<Stock>("m");
        var sent = new Stock(7) { Count = 0, Shelves = new() { ["Tea"] = 1 } };

        var read = (Stock)Arrival.Of(types, sent, typeof(Stock));

        Assert.Equal((7, 0), (read.Id, read.Count));
        Assert.Equal(sent.Shelves, read.Shelves);
    }

    [Fact]
    public void A_generated_context_is_used_with_its_options_and_is_checked_alike()
    {
        var types = new MessageTypes(Generated.Default.Options).Add<Shipment>("m")
            .Add<Changed>("unlisted");
        var sent = new Shipment(1) { Carrier = "DHL", Next = new(2) }.Pay();

        Assert.Contains("\"payment-state\":\"Paid\"", TextOf(types.Write(sent)));
        Assert.Equal(sent, Arrival.Of(types, sent, typeof(Shipment)));
        Assert.Equal(new Shipment(3), Read(types, """{"Id":3,"PaymentState":0}"""));
        Assert.Throws<GossipException>(
            () => Arrival.Of(types, sent with { Next = new Express() }, typeof(Shipment)));
        Assert.Throws<GossipException>(() => types.Add<Stamped>("stamped"));
    }

    [Fact]
    public void A_topic_actor_knows_the_derived_types_that_the_options_infer()
    {
        var types = new MessageTypes(new() { InferClosedTypePolymorphism = true }).Add<Door>("m");

        Assert.Equal(["m", "m/Locked"], MessageKinds.ReadableAs(typeof(Door), types));
        Assert.Equal("m/Ajar", MessageKinds.IfUnknown(PayloadOf("""{"$type":"Ajar"}"""), types));
    }

    private static void Register(GossipBuilder gossip) =>
        gossip.AddMessage<Stamped>("m").WithJsonOptions(ByName);

    private static async Task<T> FirstAsync<T>(GossipNode node)
        where T : notnull =>
        (await node.SubscribeAsync<T>("orders", new() { StopAtEnd = true }).FirstAsync()).Value;

    private static string TextOf(Payload payload) => Encoding.UTF8.GetString(payload.Data.Span);

    private static Payload PayloadOf(string json) =>
        new(Encoding.UTF8.GetBytes(json), [new("content-type", "application/json; type=m")]);

    private static object Read(MessageTypes types, string json) =>
        types.Find("m")!.Read(Encoding.UTF8.GetBytes(json))!;

    internal sealed record Stamped(State State, Instant At);

    internal record Shipment(int Id)
    {
        public string Carrier { get; init; } = "none";

        public Shipment? Next { get; init; }

        public State PaymentState { get; private set; }

        public Shipment Pay() => this with { PaymentState = State.Paid };
    }

    private sealed record Express() : Shipment(0);

    private sealed record Changed(State State);

    private sealed record Opened(LocalTime At);

    private sealed record Order(int Id, List<Line> Lines);

    private sealed class Line
    {
        public int UnitPrice { get; set; }

        public State State { get; set; }
    }

    private sealed class Stock(int id)
    {
        public Stock()
            : this(0)
        {
        }

        public int Id { get; } = id;

        public int Count { get; set; } = 1;

        public Dictionary<string, int> Shelves { get; set; } = new() { ["initial"] = 1 };
    }

    private closed record Door;

    private sealed record Locked : Door;

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.KebabCaseLower, UseStringEnumConverter = true)]
    [JsonSerializable(typeof(Shipment))]
    [JsonSerializable(typeof(Stamped))]
    private sealed partial class Generated : JsonSerializerContext;
}
