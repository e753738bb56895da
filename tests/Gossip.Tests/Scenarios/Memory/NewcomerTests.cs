using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;
using Gossip.Tests.Requests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Memory;

/// <summary>Real nodes and hosts that join the topics of backplanes and requests.</summary>
[Row("G38")]
[Slow]
public sealed class NewcomerTests : IAsyncLifetime
{
    private const string Stock = "stock";

    private static readonly TimeSpan LongAgo = TimeSpan.FromMinutes(20);

    private readonly ShiftedClock _clock = new();
    private readonly Cluster _cluster;

    public NewcomerTests() => _cluster = new()
    {
        Time = _ => _clock,
        Tune = (_, options) => WithPatience(options),
        Logs = new LoggedWarnings(),
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("memory:_cluster/signalr/shop", "3 new")]
    [InlineData("memory:_cluster/fusioncache", "3 new")]
    [InlineData("memory:_cluster/other", "1 2 3 new")]
    public async Task Only_the_history_of_a_backplane_is_skipped(string topic, string expected)
    {
        var member = await _cluster.StartAsync("member", null);
        for (var i = 1; i <= 3; i++)
        {
            await member.PublishAsync(topic, $"{i}");
        }

        _clock.Skip(LongAgo);
        var newcomer = await _cluster.StartAsync("newcomer", null, member);
        await newcomer.JoinAsync(new TopicName(topic));
        await member.PublishAsync(topic, "new", new PublishOptions { Acks = Acks.Peers(1) });

        Assert.Equal(expected, string.Join(' ', await newcomer.ReadBodiesAsync(new(topic))));
    }

    [Fact]
    public async Task A_new_responder_does_not_fetch_finished_requests()
    {
        var caller = await _cluster.StartAsync("caller", null);
        await using (await caller.EchoAsync(Stock, "first"))
        {
            await SearchAsync(caller, "old");
        }

        _clock.Skip(LongAgo);
        var newcomer = await _cluster.StartAsync("newcomer", null, caller);
        await newcomer.EchoAsync(Stock, "second");

        Assert.Equal("second:new", await SearchAsync(caller, "new"));
        await Cluster.UntilAsync(
            async () => (await ReadSearchesAsync(newcomer)).Contains("new"), () => "no search");
        Assert.DoesNotContain("old", await ReadSearchesAsync(newcomer));
    }

    [Fact]
    public async Task A_new_or_restarted_host_that_is_ready_takes_over_the_requests()
    {
        var caller = await _cluster.StartAsync("caller", null);
        using var first = await StartUntilReadyAsync("a", caller);
        for (var i = 0; i < 40; i++)
        {
            await SearchAsync(caller, $"old-{i}");
        }

        using var second = await ReplaceAsync(first, "b", caller);
        using var restarted = await ReplaceAsync(second, "a", caller);

        await restarted.StopAsync();
    }

    [Fact]
    public async Task A_restarted_responder_does_not_wait_for_a_member_that_is_down()
    {
        var caller = await _cluster.StartAsync("caller", null);
        using var first = await StartUntilReadyAsync("a", caller);
        await first.StopAsync();
        await _cluster.StopAsync(caller);

        using var restarted = await StartUntilReadyAsync("a", caller);

        Assert.Equal("own", await NodeOf(restarted).AskAsync(Stock, "own"));
        await restarted.StopAsync();
    }

    [Theory]
    [InlineData("memory:_cluster/signalr/shop", 0)]
    [InlineData("memory:_cluster/other", 1)]
    public async Task The_node_leaves_it_to_a_backplane_to_warn_of_a_loss(string topic, int lines)
    {
        var node = await _cluster.StartAsync("node", null);
        await node.PublishAsync(topic, "read");
        await using var reader = node.SubscribeAsync<string>(topic).GetAsyncEnumerator();
        await reader.MoveNextAsync();
        await node.PublishAsync(topic, "missed");
        await node.PurgeTopicAsync(topic, force: true);
        await node.PublishAsync(topic, "next");

        await reader.MoveNextAsync();

        Assert.Equal(1, reader.Current.MissedEntries);
        Assert.Equal(lines, ((LoggedWarnings)_cluster.Logs).With("retention deleted").Length);
    }

    /// <summary>No timeout may end a wait in place of the event that a test is about.</summary>
    private static GossipOptions WithPatience(GossipOptions options) => options with
    {
        Retention = new() { MemoryKeep = TimeSpan.FromHours(1) },
        Times = options.Times with
        {
            CatchUpTimeout = TimeSpan.FromMinutes(10),
            HandshakeTimeout = TimeSpan.FromMinutes(1),
            IdleTimeout = TimeSpan.FromMinutes(1),
            PullTimeout = TimeSpan.FromMinutes(1),
            RoundTimeout = TimeSpan.FromMinutes(2),
        },
    };

    private static GossipNode NodeOf(IHost host) => host.Services.GetRequiredService<GossipNode>();

    /// <summary>A new subject causes a probe, which is in the topic even for a direct request.
    /// </summary>
    private static Task<string> SearchAsync(GossipNode caller, string subject) =>
        caller.AskAsync(Stock, subject, Asking.Patient with { Subject = subject });

    private static async Task<IEnumerable<string?>> ReadSearchesAsync(GossipNode node) =>
        from entry in await node.ReadAsync(node.RequestTopicOf(Stock).Name, 0, 1000)
        from message in entry.Payloads
        select message.HeaderOf(Payload.SubjectHeader);

    private async Task<IHost> ReplaceAsync(IHost old, string name, GossipNode caller)
    {
        await SearchAsync(caller, $"before-{name}");
        var next = await StartUntilReadyAsync(name, caller);

        // Having the caller's last entry, the host has nothing to fetch before the next one.
        Assert.Contains($"before-{name}", await ReadSearchesAsync(NodeOf(next)));
        await old.StopAsync();
        Assert.Equal("after", await caller.AskAsync(Stock, "after"));
        return next;
    }

    private async Task<IHost> StartUntilReadyAsync(string name, GossipNode member)
    {
        var options = new GossipOptions
        {
            Network = RigDefaults.Network,
            DataDirectory = _cluster.DirectoryOf(name),
            Listen = "127.0.0.1:0",
            Bootstrap = [member.Address!],
            Cluster = false,
            Discovery = new() { Exchange = false },
        };
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddLogging().AddHealthChecks();
        builder.Services.AddGossip(WithPatience(options))
            .WithResponder<Echo, string, string>(Stock);
        var host = builder.Build();
        await host.StartAsync();

        var health = host.Services.GetRequiredService<HealthCheckService>();
        HealthReportEntry entry = default;
        await Cluster.UntilAsync(
            async () =>
            {
                entry = (await health.CheckHealthAsync()).Entries["gossip"];
                return entry.Status != HealthStatus.Unhealthy;
            },
            () => $"The host is not ready: {entry.Description}");
        return host;
    }

    public sealed class Echo : IGossipResponder<string, string>
    {
        public Task<string> RespondAsync(
            Message<string> request, CancellationToken cancellationToken) =>
            Task.FromResult(request.Value);
    }
}
