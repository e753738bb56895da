using Gossip.Actors.Features.SharedDatabase.Registry;

namespace Gossip.Actors.Features.SharedDatabase.Tunnels;

/// <summary>
/// Connects instances through their shared database. An instance has one address, which
/// <see cref="TunnelAddress"/> derives from its id. Thread-safe.
/// </summary>
internal sealed class TunnelTransport(
    long instance, PacketChannelOpener openChannel, ITunnelSecurity security,
    GossipTimeoutOptions times, GossipLimitOptions sizes, TimeProvider time) : ITransport
{
    /// <summary>The peer begins to listen within a second of seeing this instance's seat.</summary>
    private static readonly TimeSpan AnswerWaitMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan OpenInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Only seats dial, and few of them at a time.</summary>
    private const int HandshakesMax = 64;

    private readonly Lock _gate = new();
    private TunnelExchange? _exchange;
    private Listener? _listener;
    private int _handshakes;
    private long _refused;

    public IEnumerable<KeyValuePair<string, long>> Counters =>
        [new("database-link.refused", Interlocked.Read(ref _refused))];

    /// <summary>Listens at the instance's own address, whichever valid one is asked for.</summary>
    public async Task<IListener> ListenAsync(string address, CancellationToken stop)
    {
        HostAndPort.Parse(address);
        var listener = Listen();
        await Open().Opened.WaitAsync(stop).ConfigureAwait(false);
        return listener;
    }

    /// <summary>As above, but nothing arrives until <see cref="KeepOpen"/> or a dial.</summary>
    public IListener Listen()
    {
        var listener = new Listener(this, TunnelAddress.Of(instance));
        return Interlocked.CompareExchange(ref _listener, listener, null) is null
            ? listener
            : throw new TransportException($"The address {listener.Address} is in use.");
    }

    /// <summary>
    /// Opens the channel if a peer may need it, also again after a failure. Otherwise it closes the
    /// channel once it has no tunnels, because each listener costs the server's other
    /// notifications.
    /// </summary>
    public void KeepOpen(bool isNeeded)
    {
        lock (_gate)
        {
            if (isNeeded && _listener is not null)
            {
                Open();
            }
            else if (_exchange is { HasTunnels: false })
            {
                Close();
            }
        }
    }

    public async Task<IConnection> DialAsync(string address, CancellationToken stop)
    {
        var peer = TunnelAddress.TryParse(address)
            ?? throw new TransportException($"'{address}' is not the address of an instance.");
        stop.ThrowIfCancellationRequested();
        var exchange = Open();
        var tunnel = exchange.Add(peer, (long)RandomSource.NextNumber());
        try
        {
            await RequestAsync(exchange, tunnel, address, stop).ConfigureAwait(false);
            return await HandshakeAsync(tunnel, isDialing: true, stop).ConfigureAwait(false);
        }
        catch (Exception)
        {
            await tunnel.DisposeAsync().ConfigureAwait(false);
            if (Volatile.Read(ref _listener) is null)
            {
                // The node may have stopped before this dial opened the channel again.
                KeepOpen(isNeeded: false);
            }

            throw;
        }
    }

    private TunnelExchange Open()
    {
        lock (_gate)
        {
            if (_exchange is not { Failure: null })
            {
                _exchange = new(instance, TryAccept);
                _exchange.Start(openChannel);
            }

            return _exchange;
        }
    }

    private void Close()
    {
        lock (_gate)
        {
            _exchange?.Dispose();
            _exchange = null;
        }
    }

    private async Task RequestAsync(
        TunnelExchange exchange, TunnelStream tunnel, string address, CancellationToken stop)
    {
        // A database that hangs must not keep the caller from trying the direct route again.
        await exchange.Opened.WaitAsync(AnswerWaitMax, time, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        if (!exchange.Opened.IsCompleted)
        {
            tunnel.Break("the database does not answer", tellsPeer: false);
        }

        for (var waited = TimeSpan.Zero;
            waited < AnswerWaitMax && !tunnel.Answered.IsCompleted;
            waited += OpenInterval)
        {
            exchange.Send(tunnel.Peer, new(TunnelPacketKind.Open, instance, tunnel.Id));
            await tunnel.Answered.WaitAsync(OpenInterval, time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
        }

        var failure = tunnel.Answered.IsCompleted
            ? tunnel.Failure
            : "it does not answer. It may have database-link turned off";
        if (failure is not null)
        {
            throw new TransportException(
                $"There is no link through the database to {address}: {failure.TrimEnd('.')}.");
        }
    }

    private async Task<IConnection> HandshakeAsync(
        TunnelStream tunnel, bool isDialing, CancellationToken stop)
    {
        using var late = new CancellationTokenSource(times.HandshakeTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        var remote = TunnelAddress.Of(tunnel.Peer);
        try
        {
            var secured = await security
                .HandshakeAsync(
                    new(tunnel, tunnel.EndWritingAsync), remote, isDialing, either.Token)
                .ConfigureAwait(false);
            return new FramedConnection(secured, times, sizes, time);
        }
        catch (OperationCanceledException e) when (!stop.IsCancellationRequested)
        {
            throw new TransportException(
                $"{remote} did not complete its handshake within {times.HandshakeTimeout}.", e);
        }
    }

    /// <summary>One thread at a time calls it.</summary>
    private bool TryAccept(TunnelStream tunnel)
    {
        if (Volatile.Read(ref _listener) is not { } listener
            || Volatile.Read(ref _handshakes) >= HandshakesMax)
        {
            Interlocked.Increment(ref _refused);
            return false;
        }

        Interlocked.Increment(ref _handshakes);
        tunnel.Accept();
        _ = AdmitAsync(tunnel, listener.Ready);
        return true;
    }

    private async Task AdmitAsync(TunnelStream tunnel, AcceptQueue ready)
    {
        try
        {
            var connection =
                await HandshakeAsync(tunnel, isDialing: false, default).ConfigureAwait(false);
            if (!ready.TryAdd(connection))
            {
                await connection.DisposeAsync().ConfigureAwait(false);
            }
        }
        catch (Exception)
        {
            // It is not a Gossip node, is too slow, or this node stops.
            Interlocked.Increment(ref _refused);
            await tunnel.DisposeAsync().ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _handshakes);
        }
    }

    private sealed class Listener(TunnelTransport transport, string address) : IListener
    {
        public AcceptQueue Ready { get; } = new(HandshakesMax);

        public string Address => address;

        public Task<IConnection> AcceptAsync(CancellationToken stop) => Ready.TakeAsync(stop);

        public async ValueTask DisposeAsync()
        {
            Interlocked.CompareExchange(ref transport._listener, null, this);
            await Ready.DisposeAsync().ConfigureAwait(false);
            transport.Close();
        }
    }
}
