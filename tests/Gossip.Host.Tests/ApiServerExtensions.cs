using Gossip.Actors;
using Gossip.Host.Configuration;
using Gossip.Host.Server;
using Microsoft.Extensions.Logging;

namespace Gossip.Host.Tests;

internal static class ApiServerExtensions
{
    extension(ApiServer)
    {
        /// <summary>Serves the API of a node that already runs.</summary>
        public static async Task<ApiServer> StartAsync(
            GossipNode node, Settings settings, ILoggerFactory logs, TimeProvider time,
            CancellationToken stop)
        {
            var server = await new ApiServer(settings, logs, time).ListenAsync(stop);
            server.Serve(node, settings.Options, time);
            return server;
        }
    }
}
