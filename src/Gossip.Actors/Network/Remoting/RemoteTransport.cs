using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using AkkaAddress = Akka.Actor.Address;
using AkkaTransport = Akka.Remote.Transport.Transport;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// The transport of Akka.Remote between gossip nodes. Akka creates it by the type's name in
/// <c>akka.remote.gossip</c>; it uses the <see cref="PeerConnections"/> that the actor system was
/// set up with.
/// </summary>
internal sealed class RemoteTransport : AkkaTransport
{
    /// <summary>Path of its settings in a configuration.</summary>
    public const string ConfigPath = "akka.remote.gossip";

    private readonly PeerConnections _connections;
    private readonly CancellationTokenSource _stop = new();

    /// <summary>Called by Akka.</summary>
    public RemoteTransport(ActorSystem system, Config config)
    {
        (System, Config, SchemeIdentifier) = (system, config, RemoteAddress.Scheme);
        _connections = PeerConnections.Of(system) ?? throw new InvalidOperationException(
            "This actor system was not started with a GossipSetup.");
        MaximumPayloadBytes = _connections.Sizes.FrameBytesMax;
    }

    /// <summary>
    /// Accepts peers. The port is bound before: a taken one must not end the system.
    /// </summary>
    public override Task<(AkkaAddress, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var upper = new TaskCompletionSource<IAssociationEventListener>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        if (_connections.Listener is { } listener)
        {
            _ = AcceptAllAsync(listener, upper.Task);
        }

        return Task.FromResult((_connections.Self, upper));
    }

    /// <summary>Compares the scheme, which Akka passes with or without "akka.".</summary>
    public override bool IsResponsibleFor(AkkaAddress remote) =>
        remote.Protocol is RemoteAddress.Scheme or "akka." + RemoteAddress.Scheme
            && remote.System == RemoteAddress.SystemName;

    /// <exception cref="InvalidAssociationException">Why there is no connection. Without an inner
    /// exception: Akka would log that instead.</exception>
    public override async Task<AssociationHandle> Associate(AkkaAddress remoteAddress)
    {
        try
        {
            var association = await _connections.AssociateAsync(remoteAddress, _stop.Token)
                .ConfigureAwait(false);
            association.Start();
            return association;
        }
        catch (Exception e) when (e is TransportException or OperationCanceledException)
        {
            throw new InvalidAssociationException(e.Message);
        }
    }

    public override async Task<bool> Shutdown()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _connections.CloseAsync().ConfigureAwait(false);
        return true;
    }

    private async Task AcceptAllAsync(IListener listener, Task<IAssociationEventListener> upper)
    {
        var associations = await upper.ConfigureAwait(false);
        await _connections.Accepting.WaitAsync(_stop.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var connection = await listener.AcceptAsync(_stop.Token).ConfigureAwait(false);
                _ = AcceptAsync(connection, associations);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task AcceptAsync(IConnection connection, IAssociationEventListener associations)
    {
        try
        {
            var association = await _connections.AcceptAsync(connection, _stop.Token)
                .ConfigureAwait(false);
            association.Start();
            associations.Notify(new InboundAssociation(association));
        }
        catch (Exception e) when (e is TransportException or OperationCanceledException)
        {
            // The peer did not greet: its connection is closed.
        }
    }
}
