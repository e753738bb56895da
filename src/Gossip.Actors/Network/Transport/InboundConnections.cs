namespace Gossip.Actors.Network.Transport;

/// <summary>The connections of one network listener, from their arrival until they close.</summary>
internal sealed class InboundConnections(
    GossipTimeoutOptions times, GossipLimitOptions sizes, TimeProvider time)
{
    public AcceptLimiter Limiter { get; } = new(sizes);

    public AcceptQueue Ready { get; } = new(sizes.HandshakesMax);

    /// <summary>Hands over a connection, which counts until it is closed.</summary>
    public async Task AddAsync(AcceptedSocket accepted, DuplexStream duplexStream)
    {
        var connection = new FramedConnection(
            duplexStream with { CloseAsync = CloseAsync }, times, sizes, time);
        if (!Limiter.LetIn(accepted) || !Ready.TryAdd(connection))
        {
            await connection.DisposeAsync().ConfigureAwait(false);
        }

        async ValueTask CloseAsync()
        {
            try
            {
                await duplexStream.CloseAsync().ConfigureAwait(false);
            }
            finally
            {
                Limiter.Leave(accepted);
            }
        }
    }
}
