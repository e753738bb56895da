using Gossip.Actors;
using Gossip.Actors.Api.Contracts.Serialization;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Library;

/// <summary>Headers that have a meaning for the node, in each way that they can be set.</summary>
public sealed class PublishedHeaderTests : IAsyncLifetime
{
    private const string Label = "application/json; type=placed";

    private readonly LoggedWarnings _log = new();
    private Cluster _cluster = null!;
    private GossipNode _node = null!;

    public async Task InitializeAsync()
    {
        _cluster = new(onDisk: false) { Logs = _log };
        _cluster.Messages.Add<Order>("placed").PartitionBy<Order>(order => order.Customer);
        _node = await _cluster.StartAsync("a", null);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("done", false, ContentTypes.Text)]
    [InlineData("""{"Invoice":1}""", false, ContentTypes.Text)]
    [InlineData("""{"Customer":"b"}""", false, Label)]
    [InlineData("done", true, ContentTypes.Text)]
    [InlineData("[info] done", true, ContentTypes.Text)]
    [InlineData("", true, ContentTypes.Text)]
    [InlineData("[1, [2]] ", true, Label)]
    [InlineData("""{"OfTheNextVersion":1}""", true, Label)]
    public async Task A_string_keeps_the_content_type_of_another_message_only_if_it_may_be_true(
        string text, bool isCopied, string expected)
    {
        await _node.PublishAsync("orders", new Order("a"));
        var input = await _node.SubscribeAsync<Order>("orders").FirstAsync();
        var headers = isCopied ? input.Headers.ToDictionary() : input.Headers;

        await _node.PublishAsync("news", text, new PublishOptions { Headers = headers });

        var output = Assert.Single(await StoredAsync());
        Assert.Equal((expected, "a"), (ContentTypes.Of(output), output.HeaderOf("partition-key")));
        Assert.Equal(isCopied && expected != Label, _log.With("is not JSON").Length == 1);
    }

    [Fact]
    public async Task The_headers_of_a_message_can_be_persisted_and_sent_to_remote_actors()
    {
        await _node.PublishAsync("orders", new Order("a"));
        var headers = (await _node.SubscribeAsync<Order>("orders").FirstAsync()).Headers;
        using var system = Akka.Actor.ActorSystem.Create("shop", "akka.loglevel = OFF");
        var serializer = system.Serialization.FindSerializerFor(headers);

        var read = serializer.FromBinary(serializer.ToBinary(headers), headers.GetType());

        Assert.Equal(headers, Assert.IsType<Dictionary<string, string>>(read));
    }

    [Fact]
    public async Task Bytes_do_not_get_the_type_of_another_message()
    {
        await _node.PublishAsync("orders", new Order("a"));
        var input = await _node.SubscribeAsync<Order>("orders").FirstAsync();

        await _node.PublishAsync(
            "news", new byte[] { 1 }, new PublishOptions { Headers = input.Headers });

        Assert.Null(ContentTypes.Of(Assert.Single(await StoredAsync())));
    }

    [Fact]
    public async Task An_empty_partition_key_or_message_id_is_left_out()
    {
        await _node.PublishAsync("news", "a", new PublishOptions { PartitionKey = "" });
        await _node.PublishAsync(
            "news", "b", new PublishOptions { PartitionKey = "", MessageId = "b" });
        await _node.PublishAsync("news", "c", With("partition-key", ""));
        await _node.PublishAsync("news", new Order(""));
        await _node.PublishAsync(Cluster.Topic, new Order(""));
        await _node.PublishAsync(Cluster.Topic, [new Payload(default, [new("partition-key", "")])]);
        await _node.PublishAsync("news", "d", With("message-id", ""));
        await _node.PublishAsync("news", new Order(""), new PublishOptions { PartitionKey = "k" });

        var stored = await StoredAsync();
        Assert.Equal(
            [null, null, null, null, null, null, null, "k"],
            stored.Select(payload => payload.HeaderOf("partition-key")));
        Assert.Null(stored[6].HeaderOf("message-id"));
        Assert.Single(_log.With("partition-key of a message is empty"));
    }

    [Theory]
    [InlineData("subject", "orders.new york", "not a valid subject")]
    [InlineData("subject", "", "not a valid subject")]
    [InlineData("Subject", "orders.eu", "differs from 'subject'")]
    [InlineData("Partition-Key", "k", "differs from 'partition-key'")]
    [InlineData("message-id ", "1", "differs from 'message-id'")]
    public async Task A_probable_mistake_is_published_with_one_warning_for_each_topic(
        string name, string value, string warning)
    {
        var payload = new Payload(default, [new(name, value)]);
        await _node.PublishAsync("valid", "a", With("subject", "orders.eu"));
        await _node.PublishAsync("options", "a", With(name, value));
        await _node.PublishAsync("options", "b", With(name, value));
        await _node.PublishAsync("identified", payload, new PublishOptions { MessageId = "x" });
        await _node.PublishAsync(Cluster.Topic, [payload]);

        Assert.Equal(3, _log.With(warning).Length);
        Assert.Equal(3, _log.With("Check a publish").Length);
        Assert.Equal(value, Assert.Single(await StoredAsync()).HeaderOf(name));
    }

    private static PublishOptions With(string name, string value) =>
        new() { Headers = new Dictionary<string, string> { [name] = value } };

    private async Task<Payload[]> StoredAsync() =>
        [.. (await _node.ReadAsync(Cluster.Topic, 0, 100, default)).SelectMany(e => e.Payloads)];

    private sealed record Order(string Customer);
}
