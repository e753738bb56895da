using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Gossip.AspNetCore.SignalR;
using Gossip.AspNetCore.SignalR.Messages;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>Instances that have just started, or that stop right after they have sent.</summary>
[Row("G44")]
[Slow]
public sealed class BackplaneJobTests : IDisposable
{
    private readonly LoggedWarnings _log = new();

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(JobKind.StartsAndStops)]
    [InlineData(JobKind.NeverStops)]
    [InlineData(JobKind.NeverStarts)]
    public async Task The_message_of_a_job_reaches_an_instance_that_it_has_not_dialed(JobKind kind)
    {
        await using var dialed = await StartAsync();
        await using var other = await StartAsync(dialed);
        await using var client = await HubClient.ConnectAsync(other.Url, usesMessagePack: false);
        await dialed.Chat.Clients.All.SayAsync("met");
        await client.ExpectAsync("met");
        await dialed.Chat.Groups.AddToGroupAsync(client.Id, "red");
        var job = Create(ShopHost.NodeBeside(dialed));

        await job.RunJobAsync(kind, clients => clients.Group("red").SayAsync("report"));

        await dialed.Chat.Clients.All.SayAsync("end");
        await client.ExpectAsync("report", "end");
        Assert.Empty(_log.With("SignalR"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_instance_fetches_a_burst_only_if_it_has_a_client(bool hasClient)
    {
        await using var rig = new BackplaneRig
        {
            TuneNode = options => options with { Times = ShopHost.WithPatientLinks(options.Times) },
        };
        var a = await rig.StartAsync("a");
        rig.Cut("a", "b");
        var b = await rig.StartAsync(await rig.StartNodeAsync("b"));
        var client = hasClient ? await b.ConnectAsync() : null;
        string[] burst = [.. Enumerable.Range(0, 8).Select(i => $"{i}".PadRight(60_000))];
        foreach (var text in burst)
        {
            await a.Chat.Clients.All.SayAsync(text);
        }

        rig.Heal(b.Node);
        var first = await b.Node.SubscribeAsync<byte[]>(BackplaneRig.Topic)
            .Select(stored => MessageFormat.TryDecode(stored.Value)!.Value)
            .FirstAsync(sent => sent.Message is Delivery).AsTask().WaitAsync(HubClient.Deadline);

        Assert.Equal(hasClient, first.Envelope.Count == 0);
        await (client?.ExpectAsync(burst) ?? Task.CompletedTask);
    }

    [Fact]
    public async Task A_service_that_stops_after_the_backplane_can_still_send()
    {
        await using var web = await StartAsync();
        await using var client = await HubClient.ConnectAsync(web.Url, usesMessagePack: false);
        var job = new ShopHost(signalR =>
        {
            signalR.Services.AddHostedService<Farewell>();
            ShopHost.AddGossip(signalR, ShopHost.NodeBeside(web));
        });

        await job.RunJobAsync(JobKind.StartsAndStops, _ => Task.CompletedTask);

        await web.Chat.Clients.All.SayAsync("end");
        await client.ExpectAsync("farewell", "end");
    }

    [Theory]
    [InlineData(JobKind.StartsAndStops)]
    [InlineData(JobKind.NeverStarts)]
    public async Task A_job_that_is_no_member_warns_once(JobKind kind)
    {
        await using var web = await StartAsync();
        var job = Create(StrangerTo(web));

        await job.RunJobAsync(kind, clients => clients.All.SayAsync("report"));

        Assert.Single(_log.With("may have reached no client"));
    }

    [Fact]
    public async Task A_job_flushes_before_a_service_that_is_registered_later_stops()
    {
        await using var web = await StartAsync();
        var later = new StopWatcher(_log);
        var job = new ShopHost(signalR =>
        {
            signalR.Services.AddSingleton<ILoggerFactory>(_log);
            ShopHost.AddGossip(signalR, StrangerTo(web));
            signalR.Services.AddHostedService<Farewell>().AddHostedService(_ => later);
        });

        await job.RunJobAsync(JobKind.StartsAndStops, clients => clients.All.SayAsync("report"));

        Assert.True(later.HasSeenWarning);
        Assert.Single(_log.With("may have reached no client"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task An_instance_without_a_bootstrap_address_waits_to_be_dialed(
        bool invokes, bool hasOwnClock)
    {
        var address = Ports.FindAddress();
        var node = ShopHost.NodeBeside();
        await using var web = Create(node with { Bootstrap = [address] });
        await web.StartAsync();
        await using var client = await HubClient.ConnectAsync(web.Url, usesMessagePack: false);
        client.Connection.On("Answer", () => 42);
        var times = node.Times with { RedialMax = HubClient.Deadline };
        var clock = hasOwnClock ? new ShiftedClock() : null;
        await using var seed = Create(node with { Listen = address, Times = times }, clock);
        await seed.StartAsync();

        await seed.Chat.Clients.All.SayAsync("report");
        var waiting = invokes
            ? seed.Chat.Clients.Client(client.Id).InvokeAsync<int>("Answer", default)
            : seed.StopAsync();

        await waiting.WaitAsync(HubClient.Deadline);
        await client.ExpectAsync("report");
    }

    [Fact]
    public async Task A_host_takes_no_requests_while_its_disposal_flushes()
    {
        // The peer shares the topic without a backplane, so the flush waits for its answer.
        await using var peer = new ShopHost(s => s.Services.AddGossip(ShopHost.NodeBeside()));
        await peer.StartAsync();
        var caller = peer.Services.GetRequiredService<GossipNode>();
        await caller.ResolveStartAsync(BackplaneRig.Topic, StartAt.Now);
        var job = new ShopHost(signalR => ShopHost.AddGossip(signalR, ShopHost.NodeBeside(peer))
            .WithResponder<Echo, string, string>("stock"));
        await job.StartAsync();
        await AskAsync(HubClient.Deadline);
        await job.Chat.Clients.All.SayAsync("report");

        var disposal = job.DisposeAsync();

        await Cluster.UntilAsync(
            async () => await Record.ExceptionAsync(() => AskAsync(TimeSpan.FromSeconds(1)))
                is { Message: var text } && text.Contains("or stopping", StringComparison.Ordinal),
            () => "The responder still takes requests.");
        await peer.StopAsync();
        await disposal;

        Task AskAsync(TimeSpan wait) => caller.RequestAsync<string, string>(
            "stock", "x", new() { Timeout = HubClient.Deadline, ResponderWait = wait });
    }

    [Fact]
    public async Task An_instance_that_has_left_ends_every_later_batch_with_a_goodbye()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        await a.StopAsync();

        await a.Chat.Clients.All.SayAsync("farewell");

        var messages = await a.Node.SubscribeAsync<byte[]>(BackplaneRig.Topic)
            .Select(stored => MessageFormat.TryDecode(stored.Value)?.Message)
            .SkipWhile(message => message is not Delivery).Where(m => m is not Heartbeat)
            .Take(2).ToArrayAsync().AsTask().WaitAsync(HubClient.Deadline);
        Assert.IsType<Goodbye>(messages[1]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_instance_that_stops_in_a_partition_warns(bool isLong)
    {
        // Each skip must be far shorter than the time after which a lost instance is forgotten.
        var skip = TimeSpan.FromMilliseconds(isLong ? 250 : 0);
        await using var rig = new BackplaneRig
        {
            TuneBackplane = options => options.InstanceTimeout = TimeSpan.FromMinutes(1),
        };
        var a = await rig.StartAsync("a");
        await rig.StartAsync("b");
        rig.Isolate(a.Node);
        await BackplaneRig.UntilAsync(
            () =>
            {
                rig.Clock.Skip(skip);
                return !isLong || rig.Log.With("has been silent").Length >= 2;
            },
            "both instances give up");

        await a.Chat.Clients.All.SayAsync("last");
        await a.StopAsync();

        Assert.Single(rig.Log.With("has confirmed its last SignalR messages"));
    }

    [Fact]
    public async Task A_warning_about_one_instance_does_not_end_the_wait_for_another()
    {
        await using var rig = new BackplaneRig
        {
            TuneNode = options => options with { Times = ShopHost.WithPatientLinks(options.Times) },
        };
        var a = await rig.StartAsync("a");
        await rig.StartAsync("b");
        rig.Cut("a", "b");
        rig.Cut("b", "c");
        await a.Chat.Clients.All.SayAsync("first");
        await a.Backplane.Departure.LeaveAsync(isLastChance: false, default);
        Assert.Single(rig.Log.With("has confirmed its last SignalR messages"));
        var slow = await rig.StartNodeAsync("c");
        await slow.ResolveStartAsync(BackplaneRig.Topic, StartAt.Now);
        await BackplaneRig.UntilAsync(
            () => a.Node.ConnectedPeersOf(BackplaneRig.Topic).Contains($"{slow.Did}"), "c joins");

        await a.Chat.Clients.All.SayAsync("last");
        var flush = a.Backplane.Departure.LeaveAsync(isLastChance: false, default);

        await Assert.ThrowsAsync<TimeoutException>(() => flush.WaitAsync(TimeSpan.FromSeconds(4)));
        rig.Isolate(slow);
        await flush.WaitAsync(HubClient.Deadline);
    }

    [Fact]
    public async Task A_lone_instance_waits_for_nobody()
    {
        var times = new GossipTimeoutOptions { CatchUpTimeout = TimeSpan.FromHours(1) };
        await using var web = Create(ShopHost.NodeBeside() with { Times = times });

        await web.StartAsync();

        var service = web.Services.GetRequiredService<BackplaneService>();
        Assert.True(service.Current!.Introduced.IsCompleted);
        await Assert.ThrowsAsync<IOException>(() => web.Chat.Clients.Client("unknown")
            .InvokeAsync<int>("Wait", default).WaitAsync(HubClient.Deadline));
    }

    /// <summary>An open node that only dials has no reason to trust a peer on loopback.</summary>
    private static GossipOptions StrangerTo(ShopHost web) =>
        ShopHost.NodeBeside(web) with { Listen = null, MembersOnly = false };

    private ShopHost Create(GossipOptions node, ShiftedClock? clock = null) => new(signalR =>
    {
        clock?.AddTo(signalR.Services);
        signalR.Services.AddSingleton<ILoggerFactory>(_log);
        ShopHost.AddGossip(signalR, node);
    });

    private async Task<ShopHost> StartAsync(params ShopHost[] others)
    {
        var host = Create(ShopHost.NodeBeside(others));
        await host.StartAsync();
        return host;
    }

    private sealed class Echo : IGossipResponder<string, string>
    {
        public Task<string> RespondAsync(
            Message<string> request, CancellationToken cancellationToken) =>
            Task.FromResult(request.Value);
    }

    private sealed class StopWatcher(LoggedWarnings log) : IHostedService
    {
        public bool HasSeenWarning { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken)
        {
            HasSeenWarning = log.With("may have reached no client") is not [];
            return Task.CompletedTask;
        }
    }

    private sealed class Farewell(IHubContext<WebInstance.ChatHub> hub) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) =>
            hub.Clients.All.SayAsync("farewell");
    }
}
