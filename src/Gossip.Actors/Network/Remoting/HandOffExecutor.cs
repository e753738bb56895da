using Akka.Configuration;
using Akka.Dispatch;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Executor of the dispatchers for the state machines and for Akka.Remote. It runs actors on the
/// thread pool, as Akka's default does, but through <see cref="HandOff"/>.
/// </summary>
internal sealed class HandOffExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    /// <summary>Path of the state machines' dispatcher in the configuration.</summary>
    public const string DispatcherPath = "akka.actor.gossip-dispatcher";

    /// <summary>The setting with which the actors of Akka.Remote use this executor.</summary>
    public const string ForRemoting = "akka.remote.default-remote-dispatcher.executor = "
        + "\"Gossip.Actors.Network.Remoting.HandOffExecutor, Gossip.Actors\"";

    public override ExecutorService Produce(string id) => new Service(id);

    private sealed class Service(string id) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => HandOff.Schedule(run);

        public override void Shutdown()
        {
        }
    }
}
