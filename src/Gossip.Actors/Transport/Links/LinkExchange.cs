using System.Collections.Concurrent;
using System.Threading.Channels;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Transport;

/// <summary>
/// Runs all links of an instance over one <see cref="IPacketChannel"/>, and breaks them when that
/// fails. Thread-safe.
/// </summary>
/// <param name="instance">The id of this instance.</param>
/// <param name="tryAccept">Takes over a link that a peer has asked for, or refuses it.</param>
internal sealed class LinkExchange(long instance, Predicate<LinkStream> tryAccept) : IDisposable
{
    /// <summary>Two links for each of a hundred instances. Each can hold one window.</summary>
    private const int LinksMax = 256;

    /// <summary>About 250 KB, which keeps the server's lock for notifications briefly.</summary>
    private const int BatchPacketsMax = 32;

    /// <summary>Answers to packets of unknown links have no window, so their queue is limited.
    /// </summary>
    private const int WaitingForResetMax = 1024;

    private readonly ConcurrentDictionary<long, LinkStream> _links = new();
    private readonly Channel<AddressedPacket> _output = Channel.CreateUnbounded<AddressedPacket>();
    private volatile string? _failure;

    public long Instance => instance;

    /// <summary>Why it can no longer be used.</summary>
    public string? Failure => _failure;

    public bool HasLinks => !_links.IsEmpty;

    /// <summary>Never fails. Completes when the channel is open, or has a failure.</summary>
    public Task Opened { get; private set; } = Task.CompletedTask;

    public void Start(PacketChannelOpener open) => Opened = OpenAsync(open);

    /// <summary>Adds the dialing end of a link.</summary>
    public LinkStream Add(long peer, long id)
    {
        var link = _links[id] = new(this, peer, id);
        if (_failure is { } reason)
        {
            link.Break(reason, tellsPeer: false);
        }

        return link;
    }

    public void Remove(LinkStream link, bool tellsPeer)
    {
        if (_links.TryRemove(KeyValuePair.Create(link.Id, link)) && tellsPeer)
        {
            Reset(link.Peer, link.Id);
        }
    }

    public void Send(long peer, LinkPacket packet) =>
        _output.Writer.TryWrite(new(peer, packet.Encode()));

    /// <summary>The channel closes when it has sent what is waiting.</summary>
    public void Dispose() => End("this node closed it");

    private void End(string reason)
    {
        _failure ??= reason;
        foreach (var link in _links.Values)
        {
            link.Break(reason, tellsPeer: true);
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
        if (LinkPacket.Decode(bytes) is not { } packet || _failure is not null)
        {
            return;
        }

        var link = _links.GetValueOrDefault(packet.Link);
        switch (packet.Kind)
        {
            case LinkPacketKind.Open when link is null:
                Accept(packet);
                break;
            case LinkPacketKind.Data or LinkPacketKind.End when link is null:
                Reset(packet.Sender, packet.Link);
                break;
            case LinkPacketKind.Data or LinkPacketKind.End:
                link.Receive(packet);
                break;
            case LinkPacketKind.Reset:
                link?.Break("the peer has closed it", tellsPeer: false);
                break;
        }
    }

    private void Accept(LinkPacket request)
    {
        var link = Add(request.Sender, request.Link);
        if (_links.Count > LinksMax || _output.Reader.Count >= WaitingForResetMax
            || !tryAccept(link))
        {
            link.Dispose();
        }
    }

    private void Reset(long peer, long id)
    {
        if (_output.Reader.Count < WaitingForResetMax)
        {
            Send(peer, new(LinkPacketKind.Reset, instance, id));
        }
    }
}
