using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Hosting;

namespace Gossip.AspNetCore.Embedding;

/// <summary>Finds the node among an application's services.</summary>
internal static class ApplicationNode
{
    /// <summary>
    /// Returns a function that waits for the node. No service is created yet, because creating the
    /// actor system would open the node's port and files while the routes are being mapped.
    /// </summary>
    /// <exception cref="InvalidOperationException">The application has no node.</exception>
    public static Func<CancellationToken, Task<GossipNode>> FinderOf(IServiceProvider services)
    {
        var registered = services.GetService<IServiceProviderIsService>();
        if (registered is null || registered.IsService(typeof(HostedGossip)))
        {
            return stop => services.GetRequiredService<HostedGossip>().NodeAsync(stop);
        }

        if (registered.IsService(typeof(GossipNode)))
        {
            return _ => Task.FromResult(services.GetRequiredService<GossipNode>());
        }

        return registered.IsService(typeof(ActorSystem))
            ? stop => HostedGossip.In(services.GetRequiredService<ActorSystem>()).NodeAsync(stop)
            : throw new InvalidOperationException(
                "MapGossip needs a node. Call services.AddGossip, or WithGossip inside "
                + "services.AddAkka, before you build the application.");
    }
}
