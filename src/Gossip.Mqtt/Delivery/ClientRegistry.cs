using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Delivery;

/// <summary>Gives each client id to one connection of this listener at a time. Thread-safe.
/// </summary>
internal sealed class ClientRegistry(int connectionsMax)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ClientKey, Claim> _claims = [];
    private readonly ClientIdIndex _ids = new();
    private volatile int _count;
    private bool _isClosed;

    public int Count => _count;

    /// <summary>The most clients that have been connected at the same time.</summary>
    public int HighestCount { get; private set; }

    /// <summary>Closes the ports, which must precede the end of the connections.</summary>
    public Action? StopAccepting { get; set; }

    public ActiveSession[] ListSessions()
    {
        lock (_gate)
        {
            return [.. _claims.Values.Select(claim => claim.Session).OfType<ActiveSession>()];
        }
    }

    public IEnumerable<ClientKey> ListKeysFrom(ClientKey first) => _ids.ListFrom(first);

    public Claim? Find(ClientKey client)
    {
        lock (_gate)
        {
            return _claims.GetValueOrDefault(client);
        }
    }

    /// <summary>Gives a client id to a connection, and ends the earlier one.</summary>
    /// <remarks>An operator also gets the id if the listener is full.</remarks>
    /// <exception cref="MqttRefusalException">The listener is full or is stopping.</exception>
    public Claim Add(ClientKey client, ConnectionControl control, bool isByOperator = false)
    {
        Claim claim;
        Claim? earlier;
        lock (_gate)
        {
            MqttRefusalException.ThrowIf(
                _isClosed, Reason.ServerShuttingDown, "The listener is stopping.");
            MqttRefusalException.ThrowIf(
                !_claims.TryGetValue(client, out earlier) && _count >= connectionsMax
                    && !isByOperator,
                Reason.QuotaExceeded, "The listener has reached MaxConnections.");
            claim = new(client, control, earlier?.Released.Task ?? Task.CompletedTask);
            _claims[client] = claim;
            _ids.Add(client);
            _count = _claims.Count;
            HighestCount = Math.Max(HighestCount, _count);
        }

        earlier?.Control.TakeOver(isByOperator);
        return claim;
    }

    public void Release(Claim claim)
    {
        lock (_gate)
        {
            if (_claims.GetValueOrDefault(claim.Client) == claim)
            {
                _claims.Remove(claim.Client);
                _ids.Remove(claim.Client);
                _count = _claims.Count;
            }
        }

        claim.Released.SetResult();
    }

    /// <summary>Refuses new clients, and waits until all others have saved their sessions.
    /// </summary>
    public Task CloseAllAsync()
    {
        StopAccepting?.Invoke();
        lock (_gate)
        {
            _isClosed = true;
            foreach (var claim in _claims.Values)
            {
                claim.Control.Close(Reason.ServerShuttingDown);
            }

            return Task.WhenAll(_claims.Values.Select(claim => claim.Released.Task));
        }
    }

    internal sealed class Claim(ClientKey client, ConnectionControl control, Task earlierReleased)
    {
        public ClientKey Client => client;

        public ConnectionControl Control => control;

        /// <summary>Completes when the client's earlier connections have stored everything.
        /// </summary>
        public Task EarlierReleased => earlierReleased;

        /// <summary>Null until the stored session has been read.</summary>
        public ActiveSession? Session { get; set; }

        public TaskCompletionSource Released { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
