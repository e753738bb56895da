using Akka.Configuration;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Nodes;

/// <summary>A node with neither a directory nor a database refuses what it would lose.</summary>
[Row("G53")]
public sealed class NoStoreTests : IAsyncLifetime
{
    private static readonly TopicName Topic = Cluster.Topic;

    private readonly Cluster _cluster = new();

    private static GossipOptions Alone => new() { Listen = null, Topics = [Topic] };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task Everything_that_needs_a_store_is_refused()
    {
        await using var node = await StartAsync(Alone);
        var values = await node.OpenLatestAsync<string>("prices");
        Func<Task>[] calls =
        [
            () => node.PublishAsync("news", "text"),
            () => node.PublishAsync("news", "text", new() { Delay = TimeSpan.FromDays(1) }),
            () => node.PublishManyAsync("news", ["text"]),
            () => node.PublishAsync(Topic, new byte[1]),
            () => node.PublishAsync(Topic, [new Payload(new byte[1])]),
            () => node.CancelDelayedAsync("news", "id"),
            () => values.PutAsync("tea", "3"),
            () => node.Groups.JoinAsync("news", "group"),
            () => node.Groups.JoinAsync<string>("news", "group", (_, _) => Task.CompletedTask),
            () => node.SubscribeAsync(Topic, "name"),
            () => node.AttachAsync("news", "actor", () => new Idle()),
            () => node.DeclareRecurringMessageAsync("job", "0 4 * * *", "news", _ => "text"),
            () => node.Policies.CreateAsync("owned", new()),
        ];

        foreach (var call in calls)
        {
            var refusal = await Assert.ThrowsAsync<GossipException>(call);
            Assert.Equal(GossipErrorCodes.NoStore, refusal.Code);
            Assert.Matches("SharedDatabase or DataDirectory.*AllowInMemory", refusal.Message);
            Assert.DoesNotContain("connection string", refusal.Message);
        }

        Assert.Empty(await Cluster.ReadAllAsync(node));
    }

    [Fact]
    public async Task Memory_topics_and_requests_need_no_store()
    {
        await using var node = await StartAsync(Alone);
        var handled = new TaskCompletionSource<string>();
        await using var worker = await node.Groups.JoinAsync<string>(
            "memory:news", "group",
            (message, _) => Task.FromResult(handled.TrySetResult(message.Value)));
        await using var responder = await node.StartResponderAsync<string, string>(
            "echo", (request, _) => Task.FromResult(request.Value));

        await node.PublishAsync("memory:news", "text");

        Assert.Equal("text", await handled.Task);
        Assert.Equal("hello", await node.RequestAsync<string, string>("echo", "hello"));
    }

    [Fact]
    public async Task A_publish_that_a_peer_confirms_needs_no_store()
    {
        var peer = await _cluster.StartAsync("peer", null);
        await using var node = await StartAsync(peer.Options with
        {
            DataDirectory = null,
            AllowInMemory = false,
            Bootstrap = [peer.Address!],
        });
        var confirmed = new PublishOptions { Acks = Acks.Peers(1) };

        await node.PublishAsync("news", "now", confirmed);
        Assert.Equal(["now"], await Cluster.ReadAllAsync(peer));

        // The node publishes the message itself when it is due, although its peer has gone.
        var delayed = confirmed with { Delay = TimeSpan.FromSeconds(1) };
        await node.PublishAsync("news", "later", delayed);
        await _cluster.StopAsync(peer);
        await Cluster.ConvergeAsync(2, node);
    }

    [Theory]
    [InlineData("directory")]
    [InlineData("code")]
    [InlineData("own store")]
    [InlineData("none")]
    [InlineData("hocon")]
    public async Task Each_remedy_gives_a_node_that_publishes(string remedy)
    {
        await using var store = new MemoryStore();
        var hocon = ConfigurationFactory.ParseString("gossip.data-directory = null");
        var options = remedy switch
        {
            "directory" => Alone with { DataDirectory = _cluster.DirectoryOf("node") },
            "code" => Alone with { AllowInMemory = true },
            "none" => OptionsSource.Of(ConfigurationWith("none"), new()).Options,
            "hocon" => OptionsSource.Of(hocon, new()).Options with { Listen = null },
            _ => Alone,
        };
        await using var node = await StartAsync(options, remedy == "own store" ? store : null);

        await node.PublishAsync("news", "text");

        Assert.Equal(["text"], await Cluster.ReadAllAsync(node));
    }

    [Fact]
    public async Task A_host_with_a_group_does_not_start_if_its_settings_are_null()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddGossip(ConfigurationWith(directory: null))
            .WithConsumerGroup<Handler, string>("news", "group");
        using var host = builder.Build();

        var refusal = await Assert.ThrowsAsync<GossipException>(() => host.StartAsync());

        Assert.Equal(GossipErrorCodes.NoStore, refusal.Code);
        Assert.Contains("connection string of its database is null", refusal.Message);
    }

    [Fact]
    public async Task A_null_connection_string_is_named_although_the_address_is_refused_first()
    {
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => StartAsync(new() { SharedDatabase = null, Listen = "0.0.0.0:0" }));

        Assert.Contains("connection string of its database is null", refusal.Message);
    }

    [Fact]
    public async Task An_empty_connection_string_is_named()
    {
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => StartAsync(new() { SharedDatabase = "" }));

        Assert.Contains("the connection string is empty", refusal.Message);
    }

    private static IConfiguration ConfigurationWith(string? directory) => new ConfigurationBuilder()
        .AddInMemoryCollection(
            [new("DataDirectory", directory), new("SharedDatabase", null), new("Listen", "none")])
        .Build();

    private static Task<GossipNode> StartAsync(GossipOptions options, IEntryStore? store = null) =>
        GossipNode.StartAsync(
            options, new() { Store = store }, NullLoggerFactory.Instance, TimeProvider.System);

    private sealed class Idle : TopicActor<string>
    {
        protected override Task OnMessageAsync(string message, CancellationToken stop) =>
            Task.CompletedTask;
    }

    private sealed class Handler : IMessageHandler<string>
    {
        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken) =>
            Task.CompletedTask;
    }
}
