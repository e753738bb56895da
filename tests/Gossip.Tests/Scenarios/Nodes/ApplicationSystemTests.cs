using Akka.Actor;
using Akka.Configuration;
using Gossip.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Nodes;

/// <summary>A node in an actor system that an application starts itself.</summary>
[Row("G17")]
[Slow]
public sealed class ApplicationSystemTests
{
    [Fact]
    public async Task A_node_lives_beside_the_applications_remoting_and_ends_before_it()
    {
        await using var cluster = new Cluster();
        var other = await cluster.StartAsync("other", null);
        var system = await StartSystemAsync(cluster, other, Remoting);
        var node = await GossipNode.StartAsync(system, NullLoggerFactory.Instance, default);
        Assert.StartsWith(
            "akka.tcp://app@",
            ((ExtendedActorSystem)system).Provider.DefaultAddress.ToString(),
            StringComparison.Ordinal);
        await Cluster.PublishAsync(node, "from within");
        await Cluster.ConvergeAsync(1, other, node);

        await node.DisposeAsync();
        Assert.False(system.WhenTerminated.IsCompleted);
        await Cluster.UntilAsync(
            () => Task.FromResult(other.Status().PeersConnected == 0), () => "still connected");
        await system.Terminate();
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(Remoting, false)]
    public async Task Remoting_gets_the_executor_of_the_node_unless_the_application_uses_it_too(
        string own, bool isChanged)
    {
        await using var cluster = new Cluster();
        var system = await StartSystemAsync(cluster, null, own);

        var dispatcher = system.Dispatchers.Lookup("akka.remote.default-remote-dispatcher");

        var executor = dispatcher.Configurator.Config.GetString("executor");
        Assert.Equal(isChanged, executor.Contains("HandOffExecutor", StringComparison.Ordinal));
        await system.Terminate();
        await GossipSetup.Of(system)!.DisposeAsync();
    }

    [Fact]
    public async Task A_node_does_not_wait_for_the_actors_of_a_system_that_has_ended()
    {
        await using var cluster = new Cluster();
        var system = await StartSystemAsync(cluster, null, """
            akka.coordinated-shutdown {
              run-by-actor-system-terminate = off
              phases.before-actor-system-terminate.timeout = 1h
            }
            """, new() { StopTimeout = TimeSpan.FromHours(1) });
        var node = await GossipNode.StartAsync(system, NullLoggerFactory.Instance, default);

        await system.Terminate();

        var stopped = node.DisposeAsync().AsTask();
        await Cluster.UntilAsync(() => Task.FromResult(stopped.IsCompleted), () => "still waits");
        await stopped;
    }

    [Fact]
    public async Task A_system_that_was_started_without_the_setup_is_refused()
    {
        using var plain = ActorSystem.Create("app", "akka.loglevel = OFF");
        var refusal = await RefusedAsync(plain);
        Assert.Contains("'app' was not started with a GossipSetup", refusal.Message);
    }

    [Theory]
    [InlineData("akka.actor.provider = local")]
    [InlineData("""
        akka.remote.enabled-transports = ["akka.remote.dot-netty.tcp"]
        akka.remote.dot-netty.tcp.port = 0
        """)]
    public async Task A_system_that_did_not_load_the_transport_is_refused(string own)
    {
        await using var cluster = new Cluster();
        var system = await StartSystemAsync(cluster, null, own);
        var refusal = await RefusedAsync(system);
        Assert.Contains("\"akka.remote.gossip\"", refusal.Message);
        await system.Terminate();
        await GossipSetup.Of(system)!.DisposeAsync();
    }

    [Theory]
    [InlineData("akka.actor.serialize-messages", "on")]
    [InlineData("akka.actor.serialize-creators", "on")]
    [InlineData("akka.remote.gossip.applied-adapters", "[trttl]")]
    public async Task A_setting_that_a_node_cannot_work_with_is_named(string setting, string value)
    {
        await using var cluster = new Cluster();
        var system = await StartSystemAsync(cluster, null, $"{setting} = {value}");
        var refusal = await RefusedAsync(system);
        Assert.Contains(setting, refusal.Message);
        await system.Terminate();
        await GossipSetup.Of(system)!.DisposeAsync();
    }

    [Fact]
    public async Task A_system_without_the_configuration_of_the_setup_is_refused()
    {
        await using var setup = await GossipSetup.PrepareAsync(
            new() { Listen = null, AllowInMemory = true }, new(), TimeProvider.System, default);
        using var system = ActorSystem.Create(
            "app", BootstrapSetup.Create().WithConfig(Quiet).And(setup));
        var refusal = await RefusedAsync(system);
        Assert.Contains("without GossipSetup.Config", refusal.Message);
    }

    private const string Quiet = "akka { loglevel = OFF, stdout-loglevel = OFF }";

    private const string Remoting = """
        akka { actor.provider = remote, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }
        """;

    private static async Task<GossipException> RefusedAsync(ActorSystem system)
    {
        var refusal = await Assert.ThrowsAsync<GossipException>(() => GossipNode.StartAsync(
            system, NullLoggerFactory.Instance, default));
        Assert.Equal("system-unfit", refusal.Code);
        return refusal;
    }

    private static async Task<ActorSystem> StartSystemAsync(
        Cluster cluster, GossipNode? other, string own, GossipTimeoutOptions? times = null)
    {
        var options = new GossipOptions
        {
            Network = RigDefaults.Network,
            DataDirectory = cluster.DirectoryOf("within"),
            Listen = "127.0.0.1:0",
            Bootstrap = other is null ? [] : [other.Address!],
            Topics = [Cluster.Topic],
            Times = times ?? new(),
        };
        var setup = await GossipSetup.PrepareAsync(options, new(), TimeProvider.System, default);
        var config = ConfigurationFactory.ParseString(Quiet)
            .WithFallback(ConfigurationFactory.ParseString(own))
            .WithFallback(setup.Config);
        return ActorSystem.Create(
            "app", BootstrapSetup.Create().WithConfig(config).And(setup));
    }
}
