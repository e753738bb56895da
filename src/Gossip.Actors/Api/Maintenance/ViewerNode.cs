using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Features.SharedDatabase.Viewing;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Api.Maintenance;

/// <summary>
/// Starts a node that shows a shared database. It has a throwaway key, and no listener, peers or
/// seat.
/// </summary>
internal static class ViewerNode
{
    /// <param name="connection">The connection string, which no error shows.</param>
    /// <param name="network">Null for the only network.</param>
    /// <param name="logs">Gets the messages of the node.</param>
    /// <param name="time">The clock.</param>
    /// <param name="stop">Cancels the start.</param>
    /// <exception cref="GossipException">options-invalid, store-…: with what to do.</exception>
    public static async Task<GossipNode> StartAsync(
        string connection, string? network, ILoggerFactory logs, TimeProvider time,
        CancellationToken stop)
    {
        if (PostgresConnectionString.RefusalWithPassword(connection) is { } refusal)
        {
            throw new GossipException(GossipErrorCodes.OptionsInvalid, $"database: {refusal}.");
        }

        var signer = P256Signer.Generate();
        ViewerStore? store = null;
        try
        {
            store = await PostgresThreads
                .RunAsync(() => ViewerStore.Open(connection, network, signer.Self, time), stop)
                .WaitAsync(stop).ConfigureAwait(false);
            var options = new GossipOptions
            {
                Network = store.Database.Network,
                Listen = null,
                Bootstrap = [],
                Cluster = false,
                Discovery = new() { Exchange = false, Multicast = MulticastMode.Off },
            };
            var parts = new GossipDependencies
            {
                Store = store,
                Signer = signer,
                DecorateJob = DatabaseViewer.Restrict,
            };
            return await GossipNode.StartAsync(options, parts, logs, time, stop)
                .ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (store is not null)
            {
                await store.DisposeAsync().ConfigureAwait(false);
            }

            if (e is StoreException)
            {
                throw CallErrors.Of(e);
            }

            throw;
        }
    }
}
