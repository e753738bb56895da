using Gossip.Actors;
using Gossip.Tests.Groups;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Nodes;

/// <summary>What healthy nodes log at the default level, and what they leave out.</summary>
[Slow]
public sealed class QuietLogTests : IAsyncLifetime
{
    private readonly LoggedWarnings _log = new() { Level = LogLevel.Information };
    private readonly Cluster _cluster;

    public QuietLogTests() => _cluster = new(onDisk: false) { Logs = _log };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public async Task A_new_site_logs_its_name_and_its_hub_but_not_its_settings()
    {
        var hub = await _cluster.StartHubAsync("hub", o => o with { NodeName = null });
        var site = await _cluster.EnrolAsync("oslo", hub);
        await site.WaitForCatchUpAsync(FleetTopics.Common);

        await new GroupRig().JoinAsync(site, "a", new() { Filter = new() { Subject = "a.*" } });
        await site.OpenLatestAsync<string>("readings");
        await site.PublishAsync("timers", "tick", new() { Delay = TimeSpan.FromHours(1) });

        await LoggedAsync("The hub has added this node as the site 'oslo'.");
        await LoggedAsync($"Connected to hub ({hub.Did}) at {hub.Address}.");
        await LoggedAsync($"Connected to site oslo ({site.Did}).");
        Assert.Empty(_log.With("Joined topic"));
        Assert.Empty(_log.With("LeaveTimeout"));
        Assert.Empty(_log.With("has the filter"));
        Assert.Empty(_log.With("is now a latest-value topic"));
        Assert.Empty(_log.With("migrated"));
    }

    [Fact]
    public async Task A_group_latest_values_and_a_delay_add_no_line_to_the_start()
    {
        var node = await _cluster.StartAsync("a", o => o with { Listen = null });
        var atStart = _log.With("");
        var ofSlowMachine = _log.With("has been in the stage").Length;

        await new GroupRig().JoinAsync(node, "a", new());
        await node.OpenLatestAsync<string>("readings");
        await node.PublishAsync("timers", "tick", new() { Delay = TimeSpan.FromHours(1) });

        Assert.InRange(atStart.Length - ofSlowMachine, 1, 2);
        Assert.Equal(atStart, _log.With(""));
    }

    [Fact]
    public async Task Enabling_latest_values_is_logged_if_the_topic_has_messages()
    {
        var node = await _cluster.StartAsync("a", null);
        await Cluster.PublishAsync(node, "kept until now");
        await node.ReadAsync(Cluster.Topic, 0, 1);

        await node.OpenLatestAsync<string>(
            Cluster.Topic.Value, new() { AllowMessagesWithoutKey = true });

        Assert.Single(_log.With("Topic 'news' is now a latest-value topic"));
    }

    [Fact]
    public async Task A_peer_that_shuts_down_is_described_in_plain_words()
    {
        var patience = TimeSpan.FromMinutes(2);
        GossipOptions Patient(GossipOptions o) =>
            o with { Times = o.Times with { StopTimeout = patience, IdleTimeout = patience } };
        var first = await _cluster.StartAsync("a", Patient);
        var second = await _cluster.StartAsync("b", Patient, first);
        await Cluster.CompareAsync(first, 1);

        await second.DisposeAsync();

        await LoggedAsync(": the peer is shutting down");
    }

    [Fact]
    public async Task A_handler_that_is_canceled_at_shutdown_is_logged_with_the_limits()
    {
        var node = await _cluster.StartAsync("a", o => o with { Listen = null });
        var began = new TaskCompletionSource();
        var rig = new GroupRig
        {
            Before = (_, token) =>
            {
                began.SetResult();
                return Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, token);
            },
        };
        await rig.JoinAsync(node, "a", new());
        await rig.PublishAsync(node, "slow");
        await began.Task;

        await node.DisposeAsync();

        await LoggedAsync("a quarter of times.stop-timeout");
    }

    private Task LoggedAsync(string text) => Cluster.UntilAsync(
        () => Task.FromResult(_log.With(text).Length > 0),
        () => $"'{text}' is not in: {string.Join('\n', _log.With(""))}");
}
