using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Nodes;

/// <summary>Applications configure their node, and use it from services and actors.</summary>
[Row("G9")]
[Slow]
public sealed class HostedServicesTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly LoggedWarnings _log = new();
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(new());

    public HostedServicesTests()
    {
        _builder.Logging.SetMinimumLevel(LogLevel.Warning).AddProvider(new Provider(_log));
        _builder.Configuration["Gossip:DataDirectory"] = "none";
        _builder.Configuration["Gossip:Listen"] = "none";
        _builder.Configuration["Gossip:Network"] = "shop";
    }

    private IConfiguration Section => _builder.Configuration.GetSection("Gossip");

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_background_service_works_from_its_start_and_ends_without_an_error(
        bool hasAkka, bool isRegisteredFirst)
    {
        if (isRegisteredFirst)
        {
            _builder.Services.AddHostedService<Worker>();
        }

        if (hasAkka)
        {
            AddAkka(akka => akka.WithGossip(Section, gossip => gossip.AddMessage<Order>("order")));
        }
        else
        {
            _builder.Services.AddGossip(Section).AddMessage<Order>("order");
        }

        // This does nothing if the worker is registered already.
        _builder.Services.AddHostedService<Worker>();
        using var host = _builder.Build();
        await host.StartAsync().WaitAsync(Deadline);
        var worker = host.Services.GetServices<IHostedService>().OfType<Worker>().Single();
        Assert.Equal(new Order(7), await worker.Received.Task.WaitAsync(Deadline));
        Assert.Equal("shop", worker.Node.Options.Network);

        await host.StopAsync();
        Assert.True(worker.ExecuteTask is { IsCompleted: true, IsFaulted: false });
        Assert.Empty(_log.With(""));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            host.Services.GetRequiredService<IGossipPublisher>().PublishAsync("orders", "late"));
    }

    [Fact]
    public async Task The_node_waits_for_a_subscriber_to_acknowledge_its_current_message()
    {
        AddAkka(akka => akka.WithGossip(Section).AddHocon(
            "akka.coordinated-shutdown.phases.service-requests-done.timeout = 2 m",
            HoconAddMode.Prepend));
        using var host = _builder.Build();
        await host.StartAsync();
        var publisher = host.Services.GetRequiredService<IGossipPublisher>();
        await publisher.PublishAsync("orders", "one");
        var subscriber = host.Services.GetRequiredService<IGossipSubscriber>();
        var busy = subscriber.SubscribeAsync<string>("orders", new() { Name = "billing" })
            .GetAsyncEnumerator();
        Assert.True(await busy.MoveNextAsync());
        var idle = subscriber.SubscribeAsync<string>("other").CountAsync().AsTask();
        var hasGoneOn = false;
        CoordinatedShutdown.Get(host.Services.GetRequiredService<ActorSystem>()).AddTask(
            CoordinatedShutdown.PhaseServiceStop,
            "next-phase",
            () =>
            {
                Volatile.Write(ref hasGoneOn, true);
                return Task.FromResult(Akka.Done.Instance);
            });

        var stopping = host.StopAsync();
        Assert.Equal(0, await idle.WaitAsync(Deadline));

        // This much work outlasts a shutdown that does not wait.
        for (var i = 0; i < 100; i++)
        {
            await publisher.PublishAsync("invoices", $"{i}");
        }

        await busy.Current.AcknowledgeAsync();
        Assert.False(Volatile.Read(ref hasGoneOn));
        Assert.False(await busy.MoveNextAsync());
        await stopping;
        Assert.True(hasGoneOn);
    }

    [Fact]
    public async Task Actors_that_start_before_WithGossip_can_publish()
    {
        PublishReceipt? receipt = null;
        AddAkka(akka => akka
            .WithActors(async (system, _, resolver) => receipt = await system
                .ActorOf(resolver.Props<Forwarder>()).Ask<PublishReceipt>("early", Deadline))
            .AddHocon("gossip { listen = null, network = hocon }", HoconAddMode.Prepend)
            .AddHocon("gossip.data-directory = null", HoconAddMode.Prepend)
            .WithGossip(gossip => gossip.WithDefaults(GossipOptions.LowResource)));
        using var host = _builder.Build();
        await host.StartAsync();

        Assert.NotNull(receipt);
        var options = host.Services.GetRequiredService<GossipNode>().Options;
        Assert.Equal(("hocon", Compression.All), (options.Network, options.Compression));
        await host.StopAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_unknown_key_fails_the_start_and_every_call(bool hasAkka)
    {
        _builder.Configuration["Gossip:Topcis"] = "orders";
        if (hasAkka)
        {
            AddAkka(akka => akka.WithGossip(Section));
        }
        else
        {
            _builder.Services.AddGossip(_builder.Configuration);
        }

        using var host = _builder.Build();
        var publisher = host.Services.GetRequiredService<IGossipPublisher>();
        foreach (var call in new Func<Task>[]
            { () => host.StartAsync(), () => publisher.PublishAsync("orders", "one") })
        {
            var error = await Assert.ThrowsAsync<GossipException>(call);
            Assert.Contains("mean 'Gossip:Topics'?", error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_wait_for_the_node_ends_when_the_application_fails_before_it()
    {
        AddAkka(akka => akka
            .WithActors(void (_, _) => throw new InvalidOperationException("no database"))
            .WithGossip(Section));
        using var host = _builder.Build();
        var node = host.Services.GetRequiredService<HostedGossip>().NodeAsync(default);

        await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());
        var error = await Assert.ThrowsAsync<GossipException>(() => node.WaitAsync(Deadline));
        Assert.Equal("not-started", error.Code);
    }

    [Fact]
    public async Task A_node_that_the_application_starts_itself_is_not_waited_for()
    {
        var setup = await GossipSetup.PrepareAsync(
            new() { Listen = null, AllowInMemory = true }, new(), TimeProvider.System, default);
        AddAkka(akka => akka.AddSetup(setup).AddHocon(setup.Config, HoconAddMode.Append));
        using var host = _builder.Build();
        await host.StartAsync();

        var error = await Assert.ThrowsAsync<GossipException>(() =>
            Task.Run(host.Services.GetRequiredService<GossipNode>).WaitAsync(Deadline));
        Assert.Equal("not-started", error.Code);

        var publish = host.Services.GetRequiredService<IGossipPublisher>()
            .PublishAsync("orders", "early");
        var node = await GossipNode.StartAsync(
            host.Services.GetRequiredService<ActorSystem>(), _log, default);
        await publish.WaitAsync(Deadline);
        Assert.Same(node, host.Services.GetRequiredService<GossipNode>());
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_node_keeps_its_place_in_the_shutdown_unless_a_publisher_was_injected(
        bool hasPublisher)
    {
        _builder.Services.AddHostedService<StopWitness>();
        _builder.Services.AddGossip(new GossipOptions { Listen = null, AllowInMemory = true });
        using var host = _builder.Build();
        await host.StartAsync();
        _ = host.Services.GetRequiredService(
            hasPublisher ? typeof(IGossipPublisher) : typeof(GossipNode));

        await host.StopAsync();

        var witness = host.Services.GetServices<IHostedService>().OfType<StopWitness>().Single();
        Assert.Equal(!hasPublisher, witness.HasNodeStopped);
    }

    [Fact]
    public async Task HOCON_that_is_added_after_WithGossip_fails_the_start()
    {
        AddAkka(akka => akka
            .AddHocon("gossip.listen = null", HoconAddMode.Prepend)
            .WithGossip()
            .AddHocon("gossip.data-directory = data", HoconAddMode.Prepend));
        using var host = _builder.Build();

        var error = await Assert.ThrowsAsync<GossipException>(() => host.StartAsync());
        Assert.Contains("AddHocon before WithGossip", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Settings_and_services_that_would_be_missed_are_logged(bool hasOptions)
    {
        _builder.Configuration["GOSSIP_NODE_NAME"] = "blue";
        _builder.Configuration["GOSSIP_NETWORK"] = "shop";
        _builder.Services.AddAkka("app", akka => (hasOptions
                ? akka.WithGossip(new() { Listen = null, AllowInMemory = true }, new())
                : akka.WithGossip(Section))
            .AddHocon("akka.loglevel = OFF", HoconAddMode.Prepend));
        using var host = _builder.Build();
        await host.StartAsync();
        await host.StopAsync();

        Assert.Equal(hasOptions ? 0 : 1, _log.With("read only by the gossip command").Length);
        Assert.Equal(hasOptions ? 0 : 1, _log.With("set Gossip__NodeName").Length);
        Assert.Equal(hasOptions ? 0 : 1, _log.With("AddGossipNode").Length);
    }

    [Row("G53")]
    [Theory]
    [InlineData("GOSSIP_DATA_DIRECTORY", "", "set Gossip__DataDirectory instead")]
    [InlineData("OTHER", "gossip.topics = [orders]", "would be ignored")]
    public async Task An_ignored_setting_that_may_protect_data_is_refused(
        string variable, string hocon, string remedy)
    {
        _builder.Configuration[variable] = "data";
        _builder.Services.AddAkka("app", akka => akka.WithGossip(Section)
            .AddHocon($"akka.loglevel = OFF\n{hocon}", HoconAddMode.Prepend));
        using var host = _builder.Build();

        var refusal = await Assert.ThrowsAsync<GossipException>(() => host.StartAsync());

        Assert.Contains(remedy, refusal.Message, StringComparison.Ordinal);
    }

    [Row("G53")]
    [Theory]
    [InlineData("GOSSIP_MEMBERS_ONLY", "on", "off", "MembersOnly", "true")]
    [InlineData("GOSSIP_RETENTION_KEEP", "30d", "31d", "Retention:Keep", "30 d")]
    [InlineData("GOSSIP_TOPIC_SCOPES", "a=cluster", "none", "TopicScopes:0", "a=cluster")]
    [InlineData("GOSSIP_DATA_DIRECTORY", "CWD/data", "CWD/other", "DataDirectory", "data")]
    public void A_variable_is_refused_only_if_it_means_another_value(
        string variable, string same, string other, string key, string value)
    {
        Section[key] = value;
        var source = OptionsSource.Of(Section, new());
        using var host = _builder.Build();

        Assert.Empty(Review(same));
        Assert.Contains(variable, Assert.Throws<GossipException>(() => Review(other)).Message);

        List<string> Review(string text)
        {
            _builder.Configuration[variable] =
                text.Replace("CWD", Environment.CurrentDirectory, StringComparison.Ordinal);
            return source.Review(host.Services, hocon: null);
        }
    }

    private void AddAkka(Action<AkkaConfigurationBuilder> configure) => _builder.Services
        .AddGossipNode()
        .AddAkka("app", akka => configure(akka
            .ConfigureLoggers(logs => logs.ClearLoggers().AddLoggerFactory())));

    private sealed record Order(int Number);

    private sealed class Provider(ILogger logger) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => logger;

        public void Dispose()
        {
        }
    }

    private sealed class StopWitness(HostedGossip hosted) : IHostedService
    {
        public bool? HasNodeStopped { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken)
        {
            HasNodeStopped = hosted.Node.System.WhenTerminated.IsCompleted;
            return Task.CompletedTask;
        }
    }

    private sealed class Forwarder : ReceiveActor
    {
        public Forwarder(IGossipPublisher publisher) =>
            Receive<string>(text => publisher.PublishAsync("orders", text).PipeTo(Sender));
    }

    private sealed class Worker(
        IGossipPublisher publisher, IGossipSubscriber subscriber, GossipNode node)
        : BackgroundService
    {
        public TaskCompletionSource<Order> Received { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public GossipNode Node => node;

        public override async Task StartAsync(CancellationToken cancellationToken)
        {
            await publisher.PublishAsync("orders", new Order(7), null, cancellationToken);
            await base.StartAsync(cancellationToken);
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await foreach (var order in subscriber.SubscribeAsync<Order>(
                "orders", new() { Name = "billing" }, stoppingToken))
            {
                await order.AcknowledgeAsync(stoppingToken);
                Received.TrySetResult(order.Value);
            }
        }
    }
}
