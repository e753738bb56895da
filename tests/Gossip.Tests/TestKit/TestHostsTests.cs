using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Kit;

[Slow]
[Row("G45")]
public sealed class TestHostsTests : IAsyncLifetime
{
    private readonly TestHosts _hosts = new() { Timeout = TimeSpan.FromMinutes(2) };
    private readonly ConcurrentQueue<string> _handled = new();
    private readonly List<IHost> _started = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_started.Select(host => host.StopAsync()));
        _started.ForEach(host => host.Dispose());
    }

    [Fact]
    public async Task Instances_of_a_service_replace_each_other_and_handle_each_message_once()
    {
        var production = new GossipOptions { MemberSecret = Convert.ToBase64String(new byte[32]) };
        var ordering = await StartAsync("ordering", production, consumes: false);
        var publisher = ordering.Services.GetRequiredService<IGossipPublisher>();
        var old = await StartAsync("payment", new());
        List<string> sent = [];
        for (var i = 0; i < 3; i++)
        {
            sent.Add($"{i}");
            await publisher.PublishAsync("orders", sent[^1]);
            await _hosts.WaitUntilIdleAsync();
            Assert.Equal(sent, _handled);

            var next = await StartAsync("payment", new());
            await _hosts.WaitUntilIdleAsync();
            await old.StopAsync();
            old = next;
        }

        await _hosts.WaitUntilIdleAsync();
        Assert.Equal(sent, _handled);
    }

    [Fact]
    public async Task A_wait_finds_a_row_in_an_outbox_that_it_has_already_asked()
    {
        var first = OutboxOf(await StartAsync("ordering", new()));
        var last = OutboxOf(await StartAsync("payment", new(), consumes: false));
        await _hosts.WaitUntilIdleAsync();
        last.Steps.Enqueue(() => Task.FromResult(first.HasRow = true));

        await _hosts.WaitUntilIdleAsync();

        Assert.Empty(last.Steps);
        Assert.False(first.HasRow);
    }

    [Fact]
    public async Task A_wait_finds_a_message_that_is_published_during_its_last_look()
    {
        await StartAsync("payment", new());
        var ordering = await StartAsync("ordering", new(), consumes: false);
        var publisher = ordering.Services.GetRequiredService<IGossipPublisher>();
        await _hosts.WaitUntilIdleAsync();
        var steps = OutboxOf(ordering).Steps;
        steps.Enqueue(() => Task.CompletedTask);
        steps.Enqueue(() => publisher.PublishAsync("orders", "late"));

        await _hosts.WaitUntilIdleAsync();

        Assert.Equal(["late"], _handled);
    }

    [Fact]
    public async Task A_wait_does_not_end_while_a_host_lacks_a_message()
    {
        var regional = new GossipOptions { TopicScopes = [new("orders", TopicScope.Region)] };
        await StartAsync("payment", regional with { Region = "north" });
        var ordering = await StartAsync("ordering", regional with { Region = "south" }, false);
        await _hosts.WaitUntilIdleAsync();
        await ordering.Services.GetRequiredService<IGossipPublisher>().PublishAsync("orders", "a");
        _hosts.Timeout = TimeSpan.FromMilliseconds(100);

        var late = await Assert.ThrowsAsync<TimeoutException>(() => _hosts.WaitUntilIdleAsync());

        Assert.Contains(
            "Host 1 (payment) lacks messages of topic 'orders'.", late.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_timeout_names_the_hosts_that_cannot_connect()
    {
        await StartAsync("ordering", new() { Network = "one" });
        await StartAsync("payment", new() { Network = "other" });
        _hosts.Timeout = TimeSpan.FromMilliseconds(100);

        var late = await Assert.ThrowsAsync<TimeoutException>(() => _hosts.WaitUntilIdleAsync());

        Assert.Contains(
            "Host 1 (ordering) is not connected to Host 2 (payment).", late.Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_without_a_node_and_a_wait_without_a_host_are_refused()
    {
        Assert.Throws<InvalidOperationException>(() => _hosts.Add(new ServiceCollection()));
        await Assert.ThrowsAsync<InvalidOperationException>(() => _hosts.WaitUntilIdleAsync());
    }

    private static ScriptedOutbox OutboxOf(IHost host) =>
        (ScriptedOutbox)host.Services.GetRequiredService<IOutboxBacklog>();

    private async Task<IHost> StartAsync(string name, GossipOptions options, bool consumes = true)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = name });
        builder.Services.AddSingleton<IOutboxBacklog, ScriptedOutbox>();
        var gossip = builder.Services.AddSingleton(_handled).AddGossip(options);
        if (consumes)
        {
            gossip.WithConsumerGroup<Handler, string>("orders", "payment");
        }

        _hosts.Add(builder.Services);
        _started.Add(builder.Build());
        await _started[^1].StartAsync();
        return _started[^1];
    }

    /// <summary>Takes one step each time that it is asked, and reports a row once.</summary>
    internal sealed class ScriptedOutbox : IOutboxBacklog
    {
        public Queue<Func<Task>> Steps { get; } = new();

        public bool HasRow { get; set; }

        public async Task<IEnumerable<(string? Topic, string Description)>> FindDueAsync(
            CancellationToken stop)
        {
            await (Steps.TryDequeue(out var step) ? step() : Task.CompletedTask);
            var hadRow = HasRow;
            HasRow = false;
            return hadRow ? [(null, "A row is due.")] : [];
        }
    }

    public sealed class Handler(ConcurrentQueue<string> handled) : IMessageHandler<string>
    {
        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken)
        {
            handled.Enqueue(message.Value);
            return Task.CompletedTask;
        }
    }
}
