using System.Net;
using System.Net.Sockets;
using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Lifecycle;

/// <summary>Work that is still under way when the stop of a node begins.</summary>
[Row("G52")]
[Slow]
public sealed class LastWorkTests : IAsyncLifetime
{
    /// <summary>The node has to join it first, which needs its store.</summary>
    private const string Receipts = "receipts";

    private readonly LoggedWarnings _warnings = new();
    private readonly Cluster _cluster;

    public LastWorkTests() => _cluster = new() { Logs = _warnings };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _warnings.Dispose();
    }

    [Fact]
    public async Task A_topic_actor_that_finishes_during_the_stop_can_still_publish()
    {
        var (began, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        var node = await _cluster.StartAsync("a", Patient);
        await node.AttachAsync("orders", "relay", () => new Relay(began, release.Task));
        await node.PublishAsync("orders", "last");
        await began.Task;

        var stopped = _cluster.StopAsync(node);
        await UntilStageAsync(node, "handlers");
        Assert.Contains("the node is stopping", node.Status().NotReady);
        await Assert.ThrowsAsync<GossipException>(
            () => node.AttachAsync("orders", "late", () => new Relay(began, release.Task)));
        release.SetResult();
        await stopped;

        var next = await _cluster.StartAsync("a", null);
        var all = new SubscribeOptions { Start = StartAt.Beginning, StopAtEnd = true };
        var receipt = Assert.Single(await next.SubscribeAsync<string>(Receipts, all).ToListAsync());
        Assert.Equal("last", receipt.Value);
        Assert.Empty(_warnings.With("is still busy"));
    }

    [Fact]
    public async Task A_topic_actor_that_is_canceled_is_named()
    {
        var began = new TaskCompletionSource();
        var node = await _cluster.StartAsync(
            "a", o => o with { Times = o.Times with { HandlerStopTimeout = new(0, 0, 1) } });
        await node.AttachAsync(
            "orders", "relay", () => new Relay(began, new TaskCompletionSource().Task));
        await node.PublishAsync("orders", "last");
        await began.Task;

        await _cluster.StopAsync(node);

        Assert.Single(_warnings.With("Topic actor relay of orders is still busy"));
    }

    [Fact]
    public async Task A_message_is_not_lost_if_its_job_stops_before_its_first_connection()
    {
        var service = await _cluster.StartAsync("service", null);
        using var slow = new TcpListener(IPAddress.Loopback, 0);
        slow.Start();
        var job = await _cluster.StartAsync("job", options =>
            Patient(options) with { DataDirectory = null, Bootstrap = [$"{slow.LocalEndpoint}"] });
        using var dial = await slow.AcceptTcpClientAsync();
        await Cluster.PublishAsync(job, "only");

        var stopped = _cluster.StopAsync(job);
        await UntilStageAsync(job, "evacuation");
        await Task.Delay(TimeSpan.FromMilliseconds(500), TimeProvider.System);
        using var onward = new TcpClient();
        await onward.ConnectAsync(IPEndPoint.Parse(service.Address!));
        var forwarding = Task.WhenAny(
            dial.GetStream().CopyToAsync(onward.GetStream()),
            onward.GetStream().CopyToAsync(dial.GetStream()));
        await Task.WhenAll(stopped, forwarding);

        Assert.Empty(_warnings.With("They are lost"));
        Assert.Equal(["only"], await Cluster.ReadAllAsync(service));
    }

    private static GossipOptions Patient(GossipOptions options) => options with
    {
        Times = options.Times with { HandlerStopTimeout = TimeSpan.FromMinutes(2) },
    };

    private static Task UntilStageAsync(GossipNode node, string stage) => Cluster.UntilAsync(
        () => Task.FromResult(node.Lifecycle.StopStageName == stage),
        () => $"The stop is in the stage {node.Lifecycle.StopStageName}.");

    private sealed class Relay(TaskCompletionSource began, Task release) : TopicActor<string>
    {
        protected override async Task OnMessageAsync(string message, CancellationToken stop)
        {
            began.TrySetResult();
            await release.WaitAsync(stop);
            PublishMessage(Receipts, message);
        }
    }
}
