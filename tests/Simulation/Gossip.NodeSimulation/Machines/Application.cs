using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Node.Lifecycle;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.NodeSimulation;

/// <summary>Builds the host that every machine runs, as a user would, with default times.</summary>
internal static class Application
{
    /// <summary>Moves the dispatchers that have their own threads to the thread pool.</summary>
    private const string Akka = """
        pool { type = Dispatcher, executor = thread-pool-executor }
        akka.actor.internal-dispatcher = ${pool}
        akka.actor.default-fork-join-dispatcher = ${pool}
        akka.remote.backoff-remote-dispatcher = ${pool}
        akka.persistence.dispatchers.default-plugin-dispatcher = ${pool}
        akka.persistence.dispatchers.default-replay-dispatcher = ${pool}
        akka.persistence.dispatchers.default-stream-dispatcher = ${pool}
        """;

    /// <summary>
    /// An application's system keeps the other defaults of Akka.NET. Its usual tick would multiply
    /// the cost of idle time, and its hook would outlive the run in the real process.
    /// </summary>
    private const string AkkaOfApplication = $"""
        {Akka}
        akka.scheduler.tick-duration = 100ms
        akka.coordinated-shutdown.run-by-clr-shutdown-hook = off
        akka.loglevel = WARNING
        akka.stdout-loglevel = OFF
        akka.loggers = []
        """;

    public static IHost Build(World world, Instance instance)
    {
        var host = Host.CreateEmptyApplicationBuilder(new());
        host.Logging.AddProvider(new InstanceLogger(world, instance));
        host.Services.AddSingleton<IHostLifetime, SupervisedLifetime>();
        if (world.Story.HasAkkaHosting)
        {
            AddAkkaHosting(world, instance, host.Services);
        }
        else
        {
            host.Services.AddSingleton<TimeProvider>(instance.Process.Clock);
            var gossip = host.Services.AddGossip(OptionsOf(world, instance.Machine));
            Configure(world, instance, gossip);
        }

        foreach (var feature in world.FeaturesOf(instance.Machine))
        {
            feature.AddServices(instance, host.Services);
        }

        return host.Build();
    }

    public static async Task StartAsync(World world, Instance instance, IHost host)
    {
        // WithGossip blocks until it has a seat, which would stop the only thread and the time.
        if (world.Story.HasAkkaHosting && AwaitsSeat(world, instance))
        {
            var options = OptionsOf(world, instance.Machine);
            await AkkaNode.AddAsync(
                host.Services.GetRequiredService<AkkaConfigurationBuilder>(),
                gossip => Configure(world, instance, gossip),
                gossip => OptionsSource.Of(options, gossip));
        }

        // Creating the system blocks, and other work then runs on the same thread. Such work would
        // pass the container's lock, and create a second system.
        if (world.Story.HasAkkaHosting)
        {
            host.Services.GetRequiredService<ActorSystem>();
        }

        await host.StartAsync();
    }

    /// <summary>The node takes the system's clock, which the hooks make that of its process.
    /// </summary>
    private static void AddAkkaHosting(World world, Instance instance, IServiceCollection services)
    {
        services.AddGossipNode().AddAkka("application", (akka, provider) =>
        {
            var logger = provider.GetRequiredService<ILoggerFactory>().CreateLogger("Akka");
            akka.AddHocon(AkkaOfApplication, HoconAddMode.Prepend);
            akka.WithActors((system, _) => system.ActorOf(AkkaLog.Of(logger), "log"));
            if (!AwaitsSeat(world, instance))
            {
                var options = OptionsOf(world, instance.Machine);
                akka.WithGossip(options, gossip => Configure(world, instance, gossip));
            }
        });
    }

    private static bool AwaitsSeat(World world, Instance instance) =>
        world.Story.HasSeats && !world.Story.KeepsDisk(instance.Machine.Original.Name);

    private static void Configure(World world, Instance instance, GossipBuilder gossip)
    {
        gossip.WithParts(_ => new()
        {
            Akka = world.Story.HasAkkaHosting ? "" : Akka,
            CreateSeatRegistry = user => instance.Machine.Database!.Connect(instance, user),
            CreateTransport = (options, key, times, time) =>
                new SimulatedTransport(world.Network, key.Self, times, options.Sizes, time),
            CreateTunnelSecurity = (_, key, _) => new SimulatedTls(key.Self),
        });
        foreach (var feature in world.FeaturesOf(instance.Machine))
        {
            feature.AddToNode(instance, gossip);
        }
    }

    private static GossipOptions OptionsOf(World world, Machine machine)
    {
        // An emptied clone is a new node, and must also know its original if there is no other.
        var knowsOriginal = machine != machine.Original && world.Story.Members.Count == 1
            && machine.Disk.Generation > 1;
        var others =
            world.Story.Members.Where(name => name != machine.Original.Name || knowsOriginal);
        var options = new GossipOptions
        {
            NodeName = machine.Name,
            DataDirectory = machine.Disk.Path,
            Listen = machine.IsSite ? null : machine.PeerAddress,
            Bootstrap = [.. others.Select(name => world.GetMachine(name).PeerAddress)],
            MemberSecretFile = machine.IsSite ? null : world.MemberSecretFile,
            Cluster = false,
            Discovery = new() { Multicast = MulticastMode.Off },
        };
        return world.FeaturesOf(machine)
            .Aggregate(options, (current, feature) => feature.Configure(machine, current));
    }

    /// <summary>The default lifetime would register for the signals of the real process.</summary>
    private sealed class SupervisedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
