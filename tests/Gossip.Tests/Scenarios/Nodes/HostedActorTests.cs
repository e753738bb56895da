using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using static Gossip.Tests.Nodes.OrderScript;

namespace Gossip.Tests.Nodes;

/// <summary>Topic actors in an application that Akka.Hosting configures.</summary>
[Row("G9")]
public sealed class HostedActorTests
{
    private static GossipOptions Alone =>
        new() { Listen = null, Network = RigDefaults.Network, AllowInMemory = true };

    [Fact]
    public async Task An_actor_can_be_injected_has_its_own_scope_and_shows_in_the_health_check()
    {
        var scopes = new ConcurrentQueue<Scoped>();
        var script = new OrderScript { OnMessage = _ => throw new TimeoutException() };
        using var host = Build(
            akka => akka.WithGossip(Alone).WithTopicActor<OrderBook>(Topic, "book", script.Options),
            services => services.AddScoped(_ => new Scoped(scopes)).AddScoped(provider =>
            {
                provider.GetRequiredService<Scoped>();
                return script;
            }));
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();
        await PublishAsync(node, "+a");
        await ParkedAsync(node);

        var health = await HealthAsync(host);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("'book' of 'news' is parked at position 1", health.Description);
        Assert.Equal(1L, health.Data["actor-lag:news:book"]);
        Assert.Equal(1L, health.Data["actor-lag-messages:news:book"]);

        script.OnMessage = _ => Task.CompletedTask;
        await StatusAsync(node, status => status.State == TopicActorState.Running);
        var book = host.Services.GetRequiredService<IRequiredActor<OrderBook>>();
        Assert.Equal("a", await OpenOrdersAsync(book.ActorRef));
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(host)).Status);
        await Cluster.UntilAsync(() => Task.FromResult(scopes.Count >= 3), () => "not disposed");
        await host.StopAsync();
    }

    [Fact]
    public async Task A_subscription_that_waits_at_an_unreadable_message_degrades_the_health()
    {
        using var host = Build(
            akka => akka.WithGossip(Alone, gossip => gossip.AddMessage<OrderPlaced>("placed")),
            _ => { });
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();
        await PublishAsync(node, "-a +b");
        var next = node.SubscribeAsync<OrderEvent>(Topic, new() { Name = "billing" })
            .FirstAsync().AsTask();
        await Cluster.UntilAsync(
            async () => (await HealthAsync(host)).Status == HealthStatus.Degraded,
            () => "not degraded");

        var health = await HealthAsync(host);
        Assert.Contains("Subscription 'billing' of 'news' is waiting", health.Description);
        Assert.Equal(1L, health.Data["subscription-lag:news:billing"]);
        Assert.Equal(2L, health.Data["subscription-lag-messages:news:billing"]);
        Assert.IsType<long>(health.Data["subscription-lag-seconds:news:billing"]);

        var command = await node.SubscribeAsync(Cluster.Topic, "billing", "cli", default);
        await command.ResetAsync(1, 0, default);
        Assert.Equal("b", (await next).Value.Id);
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(host)).Status);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_missing_service_fails_the_start()
    {
        using var host = Build(
            akka => akka.WithGossip(Alone).WithTopicActor<OrderBook>(Topic, "book"), _ => { });

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains($"needs the service {typeof(OrderScript)}", error.Message);
        await host.Services.GetRequiredService<ActorSystem>().Terminate();
    }

    [Fact]
    public async Task The_node_causes_no_dead_letters_from_its_start_to_its_shutdown()
    {
        await using var peers = new Cluster(onDisk: false);
        var (leaving, staying) =
            (await peers.StartAsync("a", null), await peers.StartAsync("b", null));
        var script = new OrderScript
        {
            OnMessage = text => text == "+b" ? throw new FormatException() : Task.CompletedTask,
            Options = new() { OnFailure = FailurePolicy.Skip(TimeSpan.Zero) },
        };
        var letters = new ConcurrentQueue<string>();
        var options = Alone with { Bootstrap = [leaving.Address!, staying.Address!] };
        using var host = Build(
            akka => akka
                .WithActors((system, _) => Listen(system, letters))
                .WithGossip(options)
                .WithTopicActor<OrderBook>(Topic, "book", script.Options),
            services => services.AddSingleton(script));
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();
        await node.WaitForActorAsync("book", await PublishAsync(leaving, "+a +b +c"));
        await peers.KillAsync(leaving);
        await node.WaitForActorAsync("book", await PublishAsync(staying, "+d"));
        await PublishAsync(node, "+e");

        await host.StopAsync();

        Assert.True(letters.IsEmpty, string.Join('\n', letters));
    }

    [Fact]
    public async Task A_slow_start_of_the_database_is_no_failure()
    {
        var log = new LoggedWarnings();
        await using var cluster = new Cluster(new(), onDisk: false)
        {
            Logs = log,
            Akka = "akka.persistence.journal.gossip.recovery-event-timeout = 100ms\n"
                + "akka.persistence.snapshot-store.gossip.class = "
                + $"\"{typeof(SlowStore).AssemblyQualifiedName}\"",
        };
        var node = await cluster.StartAsync("a", null);
        await PublishAsync(node, "+a");
        var book = await new OrderScript().AttachAsync(node);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.ConsumerFault() is not null), () => "no report");

        Assert.Contains("is waiting for its database", node.ConsumerFault());
        Assert.Null(node.Actors()[0].LastError);
        Assert.Equal("actor-database", Assert.Throws<GossipException>(
            () => node.ThrowIfActorsAreStarting(Cluster.Topic)).Code);
        SlowStore.Started.SetResult();
        Assert.Equal("a", await OpenOrdersAsync(book));
        Assert.Null(node.ConsumerFault());
        node.ThrowIfActorsAreStarting(Cluster.Topic);
        Assert.Empty(log.With("fail"));
    }

    /// <summary>Records what Akka would log, at the moment at which it is published.</summary>
    private static void Listen(ActorSystem system, ConcurrentQueue<string> letters) =>
        system.EventStream.Subscribe(new Listener(system, letters), typeof(AllDeadLetters));

    private static IHost Build(
        Action<AkkaConfigurationBuilder> configure, Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.ConfigureContainer(
            new DefaultServiceProviderFactory(new() { ValidateScopes = true }));
        builder.Services.AddHealthChecks();
        register(builder.Services);
        builder.Services.AddGossipNode().AddAkka("app", akka => configure(
            akka.AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend)));
        return builder.Build();
    }

    private static async Task<HealthReportEntry> HealthAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync())
        .Entries["gossip"];

    private sealed class Listener(ActorSystem system, ConcurrentQueue<string> letters)
        : MinimalActorRef
    {
        public override ActorPath Path { get; } = system.DeadLetters.Path / "listener";

        public override IActorRefProvider Provider => ((ExtendedActorSystem)system).Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            // Akka's own loggers unsubscribe after the event stream's helper has ended.
            if (message is AllDeadLetters { Message: not IDeadLetterSuppression } letter
                && letter.Message.GetType().Namespace != "Akka.Event"
                && !IsTimerOfRemoting(letter.Message)
                && !IsFlushOfRemoting(letter.Message))
            {
                letters.Enqueue($"{letter.Message.GetType()} to {letter.Recipient.Path}");
            }
        }

        /// <summary>
        /// Akka.Remote does not cancel all of its own timers when a connection ends, and no
        /// transport can prevent one from firing then.
        /// </summary>
        private static bool IsTimerOfRemoting(object message) =>
            message is Akka.Actor.Scheduler.IScheduledTellMsg timer
            && timer.Message.GetType().Assembly == typeof(Akka.Remote.RemoteSettings).Assembly;

        /// <summary>
        /// When the system shuts down, Akka.Remote tells each of its endpoints to flush, including
        /// one that is just stopping because its connection has closed.
        /// </summary>
        private static bool IsFlushOfRemoting(object message) =>
            message.GetType().FullName == "Akka.Remote.EndpointWriter+FlushAndStop";
    }

    private sealed class Scoped(ConcurrentQueue<Scoped> disposed) : IDisposable
    {
        public void Dispose() => disposed.Enqueue(this);
    }

    private sealed class SlowStore : MemorySnapshotStore
    {
        public static readonly TaskCompletionSource Started =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task<SelectedSnapshot> LoadAsync(
            string persistenceId, SnapshotSelectionCriteria criteria,
            CancellationToken cancellationToken)
        {
            await Started.Task;
            return await base.LoadAsync(persistenceId, criteria, cancellationToken);
        }
    }
}
