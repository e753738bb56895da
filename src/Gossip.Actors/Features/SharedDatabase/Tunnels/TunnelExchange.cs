using System.Collections.Concurrent;
using System.Threading.Channels;
using Gossip.Actors.Features.SharedDatabase.Registry;

namespace Gossip.Actors.Features.SharedDatabase.Tunnels;

/// <summary>
/// Runs all tunnels of an instance over one <see cref="IPacketChannel"/>, and breaks them when that
/// fails. Thread-safe.
/// </summary>
/// <param name="instance">The id of this instance.</param>
/// <param name="tryAccept">Takes over a tunnel that a peer has asked for, or refuses it.</param>
internal sealed class TunnelExchange(long instance, Predicate<TunnelStream> tryAccept) : IDisposable
{
    /// <summary>Two tunnels for each of a hundred instances. Each can hold one window.</summary>
    private const int TunnelsMax = 256;

    /// <summary>About 250 KB, which keeps the server's lock for notifications briefly.</summary>
    private const int BatchPacketsMax = 32;

    /// <summary>Answers to packets of unknown tunnels have no window, so their queue is limited.
    /// </summary>
    private const int WaitingForResetMax = 1024;

    private readonly ConcurrentDictionary<long, TunnelStream> _tunnels = new();
    private readonly Channel<AddressedPacket> _output = Channel.CreateUnbounded<AddressedPacket>();
    private volatile string? _failure;

    public long Instance => instance;

    /// <summary>Why it can no longer be used.</summary>
    public string? Failure => _failure;

    public bool HasTunnels => !_tunnels.IsEmpty;

    /// <summary>Never fails. Completes when the channel is open, or has a failure.</summary>
    public Task Opened { get; private set; } = Task.CompletedTask;

    public void Start(PacketChannelOpener open) => Opened = OpenAsync(open);

    /// <summary>Adds the dialing end of a tunnel.</summary>
    public TunnelStream Add(long peer, long id)
    {
        var tunnel = _tunnels[id] = new(this, peer, id);
        if (_failure is { } reason)
        {
            tunnel.Break(reason, tellsPeer: false);
        }

        return tunnel;
    }

    public void Remove(TunnelStream tunnel, bool tellsPeer)
    {
        if (_tunnels.TryRemove(KeyValuePair.Create(tunnel.Id, tunnel)) && tellsPeer)
        {
            Reset(tunnel.Peer, tunnel.Id);
        }
    }

    public void Send(long peer, TunnelPacket packet) =>
        _output.Writer.TryWrite(new(peer, packet.Encode()));

    /// <summary>The channel closes when it has sent what is waiting.</summary>
    public void Dispose() => End("this node closed it");

    private void End(string reason)
    {
        _failure ??= reason;
        foreach (var tunnel in _tunnels.Values)
        {
            tunnel.Break(reason, tellsPeer: true);
        }

        _output.Writer.TryComplete();
    }

    private async Task OpenAsync(PacketChannelOpener open)
    {
        try
        {
            var channel = await open(Receive).ConfigureAwait(false);
            _ = EndOnFailureAsync(channel.Ended);
            _ = EndOnFailureAsync(SendAllAsync(channel));
        }
        catch (Exception e)
        {
            End(e.Message);
        }
    }

    private async Task EndOnFailureAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            End(e.Message.TrimEnd('.'));
        }
    }

    /// <summary>What is written during one statement is sent together in the next.</summary>
    private async Task SendAllAsync(IPacketChannel channel)
    {
        using (channel)
        {
            while (await _output.Reader.WaitToReadAsync().ConfigureAwait(false))
            {
                List<AddressedPacket> batch = [];
                while (batch.Count < BatchPacketsMax && _output.Reader.TryRead(out var packet))
                {
                    batch.Add(packet);
                }

                await channel.SendAsync(batch).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Nothing is logged here, because the packet may come from anybody.</summary>
    private void Receive(byte[] bytes)
    {
        if (TunnelPacket.Decode(bytes) is not { } packet || _failure is not null)
        {
            return;
        }

        var tunnel = _tunnels.GetValueOrDefault(packet.Tunnel);
        switch (packet.Kind)
        {
            case TunnelPacketKind.Open when tunnel is null:
                Accept(packet);
                break;
            case TunnelPacketKind.Data or TunnelPacketKind.End when tunnel is null:
                Reset(packet.Sender, packet.Tunnel);
                break;
            case TunnelPacketKind.Data or TunnelPacketKind.End:
                tunnel.Receive(packet);
                break;
            case TunnelPacketKind.Reset:
                tunnel?.Break("the peer has closed it", tellsPeer: false);
                break;
        }
    }

    private void Accept(TunnelPacket request)
    {
        var tunnel = Add(request.Sender, request.Tunnel);
        if (_tunnels.Count > TunnelsMax || _output.Reader.Count >= WaitingForResetMax
            || !tryAccept(tunnel))
        {
            tunnel.Dispose();
        }
    }

    private void Reset(long peer, long id)
    {
        if (_output.Reader.Count < WaitingForResetMax)
        {
            Send(peer, new(TunnelPacketKind.Reset, instance, id));
        }
    }
}
