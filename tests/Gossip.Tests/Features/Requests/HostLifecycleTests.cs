using System.Collections.Concurrent;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Keys;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Requests;

/// <summary>Registered responders and group handlers while their host starts and stops.</summary>
[Row("G39")]
[Slow]
public sealed class HostLifecycleTests : IAsyncLifetime
{
    private const string Topic = "stock";
    private const string Orders = "orders";
    private const string Slow = GatedHandler.Slow;

    private static readonly ConsumerGroupOptions Worker =
        new() { JoinTimeout = TimeSpan.Zero, LeaveTimeout = Asking.Long };

    private readonly Cluster _cluster = new(onDisk: false);
    private readonly Service _service = new();
    private readonly P256Signer _key = P256Signer.Generate();
    private ResponderOptions _responder = new() { MaxConcurrency = 1, LeaveTimeout = Asking.Long };
    private string _groupTopic = Orders;
    private TimeSpan _stopTimeout = 4 * Asking.Long;

    public enum Setup
    {
        ServiceFirst,
        GossipFirst,
        Akka,
        AkkaWithoutServices,
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _key.Dispose();
    }

    [Theory]
    [InlineData(Setup.GossipFirst)]
    [InlineData(Setup.Akka)]
    [InlineData(Setup.AkkaWithoutServices)]
    public async Task A_host_that_starts_or_stops_is_not_ready_and_answers_no_other(Setup setup)
    {
        var peer = await _cluster.StartAsync("peer", null);
        using var host = Build(setup, peer);
        var health = host.Services.GetRequiredService<HealthCheckService>();
        _service.OnStart = _service.OnStop = async () =>
        {
            await Cluster.UntilAsync(IsDeclinedAsync, () => "The error does not name the cause.");
            var fault = await ReadFaultAsync();
            Assert.Contains("its responders take no", fault, StringComparison.Ordinal);
        };

        await host.StartAsync();
        Assert.Equal("host:x", await peer.AskAsync(Topic, "x"));
        await Cluster.UntilAsync(async () => await ReadFaultAsync() is null, () => "not ready");
        await host.StopAsync();

        async Task<bool> IsDeclinedAsync() =>
            (await peer.AskAsync(Topic, "x", Asking.Brief).FailureAsync()).Message
                .Contains("starting or stopping", StringComparison.Ordinal);

        async Task<string?> ReadFaultAsync() => (await health.CheckHealthAsync()).Entries["gossip"]
            is { Status: HealthStatus.Unhealthy } entry ? entry.Description : null;
    }

    [Theory]
    [InlineData(Setup.ServiceFirst)]
    [InlineData(Setup.GossipFirst)]
    [InlineData(Setup.Akka)]
    public async Task A_running_request_ends_before_the_services_and_others_move(Setup setup)
    {
        var peer = await _cluster.StartAsync("peer", null);
        using var host = Build(setup, peer);
        await host.StartAsync();
        var held = peer.AskAsync(Topic, Slow);
        await _service.Handler.WaitUntilHeldAsync();
        var waiting = RequesterOf(host).AskAsync(Topic, "waiting");
        await host.Services.GetRequiredService<GossipNode>().WaitForQueuedRequestAsync();
        await peer.EchoAsync(Topic, "peer");

        var stopping = host.StopAsync();
        var moved = await waiting;
        _service.Handler.Open();
        await stopping;

        Assert.Equal(("host:slow", "peer:waiting"), (await held, moved));
        Assert.Equal([Slow, "stopped"], _service.Events);
    }

    [Theory]
    [InlineData(false, "host:x")]
    [InlineData(true, "peer:x")]
    public async Task A_host_that_starts_or_stops_answers_itself_only_if_no_other_can(
        bool hasPeer, string reply)
    {
        var peer = hasPeer ? await _cluster.StartAsync("peer", null) : null;
        await (peer?.EchoAsync(Topic, "peer") ?? Task.CompletedTask);
        using var host = Build(Setup.GossipFirst, peer);
        var requester = RequesterOf(host);
        _service.OnStart = _service.OnStop = async () =>
        {
            for (var i = 0; i < 4; i++)
            {
                Assert.Equal(reply, await requester.AskAsync(Topic, "x"));
            }
        };

        await host.StartAsync();
        await host.StopAsync();
    }

    [Fact]
    public async Task The_search_for_another_responder_leaves_a_handler_time_to_finish()
    {
        // Handlers get a minute, of which the search takes 15 seconds.
        _stopTimeout = TimeSpan.FromMinutes(4);
        _responder = _responder with { MaxConcurrency = 2 };
        var peer = await _cluster.StartAsync("peer", null);
        using var host = Build(Setup.GossipFirst, peer);
        await host.StartAsync();
        var held = peer.AskAsync(Topic, Slow);
        await _service.Handler.WaitUntilHeldAsync();

        var stopping = host.StopAsync();
        var options = Asking.Patient with { Timeout = TimeSpan.FromHours(1) };
        var nested = await RequesterOf(host).AskAsync(Topic, "nested", options);
        _service.Handler.Open();
        await stopping;

        Assert.Equal(("host:nested", "host:slow"), (nested, await held));
    }

    [Fact]
    public async Task A_request_that_outlasts_its_time_is_canceled_before_the_services_stop()
    {
        _responder = new() { LeaveTimeout = TimeSpan.Zero };
        using var host = Build(Setup.GossipFirst, null);
        await host.StartAsync();
        var held = RequesterOf(host).AskAsync(Topic, Slow);
        await _service.Handler.WaitUntilHeldAsync();
        _service.OnStop = async () =>
        {
            Assert.True(_service.Handler.Token.IsCancellationRequested);
            Assert.Equal(GossipErrorCodes.ResponderStopped, (await held.FailureAsync()).Code);
            Assert.Equal("host:x", await RequesterOf(host).AskAsync(Topic, "x"));
        };

        await host.StopAsync();
    }

    [Theory]
    [InlineData(Setup.ServiceFirst, Orders)]
    [InlineData(Setup.GossipFirst, "orders/*")]
    [InlineData(Setup.Akka, Orders)]
    public async Task A_group_handler_ends_before_the_services_stop(Setup setup, string topic)
    {
        _groupTopic = topic == Orders ? Orders : $"{topic}@{_key.Self}";
        using var host = Build(setup, null);
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();
        var orders = topic == Orders ? Orders : await node.CreateTopicAsync("orders/eu");
        await host.Services.GetRequiredService<IGossipPublisher>().PublishAsync(orders, Slow);
        await _service.Handler.WaitUntilHeldAsync();

        // A node runs one worker of a group, so this fails unless the host's worker has left.
        _service.OnStop = () => node.Groups.JoinAsync(orders, "billing", Worker);

        var stopping = host.StopAsync();
        _service.Handler.Open();
        await stopping;

        Assert.Equal([Slow, "stopped"], _service.Events);
    }

    [Fact]
    public async Task A_group_handler_runs_while_the_start_waits_for_it()
    {
        using var host = Build(Setup.GossipFirst, null);
        _service.Handler.Open();
        _service.OnStart = async () =>
        {
            await host.Services.GetRequiredService<IGossipPublisher>().PublishAsync(Orders, Slow);
            await _service.Handler.WaitUntilHeldAsync();
        };

        await host.StartAsync();
        await host.StopAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Services_that_a_program_starts_itself_answer_at_once(bool hasLifetime)
    {
        var peer = await _cluster.StartAsync("peer", null);
        var services = hasLifetime
            ? Host.CreateEmptyApplicationBuilder(new()).Services
            : new ServiceCollection();
        Register(services.AddSingleton(_service).AddGossip(OptionsFor(peer)));
        await using var provider = services.BuildServiceProvider();

        foreach (var service in provider.GetServices<IHostedService>())
        {
            await service.StartAsync(default);
        }

        Assert.Equal("host:x", await peer.AskAsync(Topic, "x"));
    }

    [Fact]
    public async Task A_service_can_wait_for_readiness_in_its_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var times = new GossipTimeoutOptions { CatchUpTimeout = TimeSpan.FromMilliseconds(100) };
        Register(builder.Services.AddGossip(OptionsFor(peer: null) with { Times = times }));
        builder.Services.AddSingleton(_service).AddSingleton<IHostedService>(_service);
        using var logs = new LoggedWarnings();
        builder.Services.AddSingleton<ILoggerFactory>(logs);
        using var host = builder.Build();
        var health = host.Services.GetRequiredService<HealthCheckService>();
        _service.OnStart = () => Cluster.UntilAsync(
            async () => (await health.CheckHealthAsync()).Status != HealthStatus.Unhealthy,
            () => "The node is not ready.");

        Assert.Null(await Record.ExceptionAsync(() => host.StartAsync()));

        Assert.Single(logs.With("no longer waits for them"));
        await host.StopAsync();
    }

    [Fact]
    public async Task An_early_health_check_does_not_end_the_start_of_the_node()
    {
        using var host = Build(Setup.GossipFirst, null);
        _service.OnStart = () =>
        {
            var node = host.Services.GetRequiredService<GossipNode>();
            Assert.NotEmpty(node.Readiness.Known);
            Assert.False(node.Conditions.HasReportedReady);
            return Task.CompletedTask;
        };

        await host.StartAsync();
        await host.StopAsync();
    }

    private static IGossipRequester RequesterOf(IHost host) =>
        host.Services.GetRequiredService<IGossipRequester>();

    private GossipOptions OptionsFor(GossipNode? peer) => new()
    {
        AllowInMemory = true,
        Network = RigDefaults.Network,
        Listen = peer is null ? null : "127.0.0.1:0",
        Bootstrap = peer is null ? [] : [peer.Address!],
        Cluster = false,
        Times = new() { StopTimeout = _stopTimeout, CatchUpTimeout = Asking.Long },
    };

    private void Register(GossipBuilder gossip) => gossip
        .WithParts(_ => new() { Signer = _key })
        .WithResponder<Service, string, string>(Topic, _responder)
        .WithConsumerGroup<Service, string>(_groupTopic, "billing", Worker);

    private IHost Build(Setup setup, GossipNode? peer)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var services = builder.Services.AddSingleton(_service)
            .Configure<HostOptions>(host => host.ShutdownTimeout = Asking.Long);
        services.AddHealthChecks();
        if (setup is Setup.ServiceFirst or Setup.GossipFirst)
        {
            Register(services.AddGossip(OptionsFor(peer)));
        }
        else
        {
            (setup == Setup.Akka ? services.AddGossipNode() : services)
                .AddAkka("shop", akka => akka.WithGossip(OptionsFor(peer), Register));
        }

        services.Insert(
            setup == Setup.ServiceFirst ? 0 : services.Count,
            ServiceDescriptor.Singleton<IHostedService>(_service));
        return builder.Build();
    }

    /// <summary>A hosted service that also handles the requests and the messages.</summary>
    private sealed class Service
        : IHostedService, IGossipResponder<string, string>, IMessageHandler<string>
    {
        public GatedHandler Handler { get; } = new("host");

        /// <summary>The ends of the handlers, and the service's stop.</summary>
        public ConcurrentQueue<string> Events { get; } = new();

        public Func<Task> OnStart { get; set; } = () => Task.CompletedTask;

        public Func<Task> OnStop { get; set; } = () => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => OnStart();

        public Task StopAsync(CancellationToken cancellationToken)
        {
            Events.Enqueue("stopped");
            return OnStop();
        }

        public async Task<string> RespondAsync(
            Message<string> request, CancellationToken cancellationToken)
        {
            var reply = await Handler.RespondAsync(request, cancellationToken);
            Events.Enqueue(request.Value);
            return reply;
        }

        public Task HandleAsync(Message<string> message, CancellationToken cancellationToken) =>
            RespondAsync(message, cancellationToken);
    }
}
