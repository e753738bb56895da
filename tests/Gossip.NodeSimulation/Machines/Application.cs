using Gossip.Actors;
using Gossip.Actors.Hosting;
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

    public static IHost Build(World world, Instance instance)
    {
        var host = Host.CreateEmptyApplicationBuilder(new());
        host.Logging.AddProvider(new InstanceLogger(world, instance));
        host.Services.AddSingleton<IHostLifetime, SupervisedLifetime>();
        host.Services.AddSingleton<TimeProvider>(instance.Process.Clock);
        var gossip = host.Services.AddGossip(OptionsOf(world, instance.Machine));
        gossip.WithParts(_ => new()
        {
            Akka = Akka,
            AkkaOfVacantSeats = Akka,
            CreateSeatRegistry = user => instance.Machine.Database!.Connect(instance, user),
            CreateTransport = (options, key, times, time) =>
                new SimulatedTransport(world.Network, key.Self, times, options.Sizes, time),
            CreateLinkSecurity = (_, key, _) => new SimulatedTls(key.Self),
        });
        foreach (var feature in world.FeaturesOf(instance.Machine))
        {
            feature.AddServices(instance, gossip, host.Services);
        }

        return host.Build();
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
            MembersOnly = world.Story.Sites.Count == 0,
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
