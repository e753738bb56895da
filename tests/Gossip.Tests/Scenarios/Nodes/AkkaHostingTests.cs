using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Storage;
using Gossip.Samples;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using static Akka.Cluster.ClusterEvent;

namespace Gossip.Tests.Nodes;

/// <summary>A node in applications that Akka.Hosting configures.</summary>
[Row("G9")]
[Slow]
public sealed class AkkaHostingTests
{
    private const string Quiet = "akka { loglevel = OFF, stdout-loglevel = OFF }";

    /// <summary>What WithRemoting and WithClustering set.</summary>
    private const string Clustering =
        "akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }";

    /// <summary>Two members of one cluster, of which one names gossip first, the other last.
    /// </summary>
    [Fact]
    public async Task A_cluster_does_not_notice_that_its_members_gossip_with_others()
    {
        await using var nodes = new Cluster();
        var seed = await nodes.StartAsync("seed", o => o with { Cluster = true });
        var options = OptionsOf(seed.Address!);
        using var first = await StartAsync(akka => WithCluster(akka
            .WithTopicActor<WordCount>("news").WithGossip(options)));
        using var last = await StartAsync(akka => WithCluster(akka)
            .WithGossip(options).WithTopicActor<WordCount>("news"));
        var events = await FormAsync(first, last);

        await Cluster.PublishAsync(seed, "from the seed");
        await Cluster.PublishAsync(NodeOf(last), "from a member");
        await Cluster.ConvergeAsync(2, seed, NodeOf(first), NodeOf(last));
        await nodes.StopAsync(seed);
        await Cluster.UntilAsync(
            () => Task.FromResult(NodeOf(first).Status().PeersConnected < 2), () => "connected");
        await TopicActorSample.CaughtUpAsync(NodeOf(first), 2, default);
        Assert.Equal(6, first.Services.GetRequiredService<Words>().Total);

        var members = new[] { first, last }.Select(AddressOf).ToHashSet();
        Assert.All(members, address => Assert.Equal("akka.tcp", address.Protocol));
        Assert.All(events, happened => Assert.Contains(
            Assert.IsAssignableFrom<IMemberEvent>(happened).Member.Address, members));
        await Task.WhenAll(first.StopAsync(), last.StopAsync());
    }

    [Fact]
    public async Task A_taken_port_and_a_broken_store_show_in_the_health_of_a_running_application()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var address = other.LocalEndpoint.ToString()!;
        using var directory = new Storage.TestDirectory();
        await using var store = await SqliteStore.OpenAsync(directory.Path, default);
        using var host = await StartAsync(akka => akka.WithGossip(
            OptionsOf() with { Listen = address, Times = Impatient }, new() { Store = store }));
        await HealthAsync(host, "gossip", HealthStatus.Degraded, address);
        await HealthAsync(host, "gossip-caught-up", HealthStatus.Healthy);

        // Nothing was published since it broke.
        await ExecuteAsync(store, "PRAGMA query_only=1");
        await HealthAsync(host, "gossip", HealthStatus.Unhealthy, "permissions");

        // Once the port is free a peer comes, whose entry cannot be stored yet.
        await using var nodes = new Cluster();
        var peer = await nodes.StartAsync("peer", o => o with { Bootstrap = [address] });
        await Cluster.PublishAsync(peer, "from before");
        other.Stop();
        await HealthAsync(host, "gossip-caught-up", HealthStatus.Degraded, "cannot store");
        await ExecuteAsync(store, "PRAGMA query_only=0");
        await HealthAsync(host, "gossip", HealthStatus.Healthy);
        await HealthAsync(host, "gossip-caught-up", HealthStatus.Healthy);
        await Cluster.ConvergeAsync(1, peer, NodeOf(host));
        await host.StopAsync();
        await HealthAsync(host, "gossip", HealthStatus.Unhealthy, "stopping");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_node_is_not_caught_up_while_it_expects_its_first_peer(bool isPatient)
    {
        var address = Ports.FindAddress();
        var options = OptionsOf(address);
        var patience = isPatient ? TimeSpan.FromHours(1) : TimeSpan.FromMilliseconds(100);
        using var host = await StartAsync(akka => akka.WithGossip(
            options with { Times = options.Times with { CatchUpTimeout = patience } }));
        await using var nodes = new Cluster();
        var reason = isPatient ? "still catching up" : "no established member answered";
        await HealthAsync(host, "gossip-caught-up", HealthStatus.Degraded, reason);
        await HealthAsync(
            host, "gossip", isPatient ? HealthStatus.Unhealthy : HealthStatus.Degraded, reason);

        await nodes.StartAsync("peer", o => o with { Listen = address }, NodeOf(host));

        await HealthAsync(host, "gossip", HealthStatus.Healthy);
        await HealthAsync(host, "gossip-caught-up", HealthStatus.Healthy);
        await host.StopAsync();
    }

    private static GossipTimeoutOptions Impatient =>
        OptionsOf().Times with { CatchUpTimeout = TimeSpan.FromMilliseconds(100) };

    private static GossipOptions OptionsOf(params string[] bootstrap) => new()
    {
        AllowInMemory = true,
        Network = RigDefaults.Network,
        Listen = "127.0.0.1:0",
        Bootstrap = bootstrap,
        Topics = [Cluster.Topic],
        Times = new() { RoundInterval = TimeSpan.FromMilliseconds(200) },
    };

    private static AkkaConfigurationBuilder WithCluster(AkkaConfigurationBuilder akka) => akka
        .AddHocon(Clustering, HoconAddMode.Prepend)
        .WithActorRefProvider(ProviderSelection.Cluster.Instance);

    private static async Task<IHost> StartAsync(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddHealthChecks();
        builder.Services.AddSingleton<Words>().AddGossipNode().AddAkka("app", (akka, _) =>
        {
            akka.AddHocon(Quiet, HoconAddMode.Prepend);
            configure(akka);
        });
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    /// <summary>What happens in the cluster from then on, as the first sees it.</summary>
    private static async Task<ConcurrentQueue<object>> FormAsync(IHost first, IHost last)
    {
        var events = new ConcurrentQueue<object>();
        var system = first.Services.GetRequiredService<ActorSystem>();
        var listener = system.ActorOf(actor => actor.ReceiveAny((e, _) => events.Enqueue(e)));
        var cluster = Akka.Cluster.Cluster.Get(system);
        cluster.Subscribe(
            listener, SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(IMemberEvent), typeof(IReachabilityEvent));
        await cluster.JoinAsync(AddressOf(first));
        await Akka.Cluster.Cluster.Get(last.Services.GetRequiredService<ActorSystem>())
            .JoinAsync(AddressOf(first));
        await Cluster.UntilAsync(
            () => Task.FromResult(events.OfType<MemberUp>().Count() == 2),
            () => string.Join(", ", events));
        return events;
    }

    private static Address AddressOf(IHost host) =>
        Akka.Cluster.Cluster.Get(host.Services.GetRequiredService<ActorSystem>()).SelfAddress;

    private static GossipNode NodeOf(IHost host) => host.Services.GetRequiredService<GossipNode>();

    /// <summary>Waits until the check answers so.</summary>
    private static async Task HealthAsync(
        IHost host, string check, HealthStatus status, string why = "")
    {
        var health = host.Services.GetRequiredService<HealthCheckService>();
        HealthReportEntry entry = default;
        await Cluster.UntilAsync(
            async () =>
            {
                var report = await health.CheckHealthAsync(found => found.Name == check);
                entry = Assert.Single(report.Entries).Value;
                return entry.Status == status
                    && (entry.Description ?? "").Contains(why, StringComparison.Ordinal);
            },
            () => $"{check} is {entry.Status}: {entry.Description}");
    }

    private static async Task ExecuteAsync(SqliteStore store, string sql) =>
        await store.Writer.WithAsync(
            (session, _) =>
            {
                session.Execute(sql);
                return true;
            },
            default);
}
