using System.Collections.Immutable;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Gossip.Actors.Discovery;

namespace Gossip.Actors.Network.Discovery;

/// <summary>
/// Finds the nodes of the same network on the LAN, and lets them find this one, by multicast DNS:
/// none needs an address. IPv4 only. Whoever answers proves its identity when it is dialled.
/// </summary>
/// <remarks>
/// .NET has no multicast DNS, and the usual package for it was last released in 2019 and needs
/// newer versions of its dependencies than it declares.
/// </remarks>
/// <param name="options">The node's settings.</param>
/// <param name="screen">Selects the nodes to dial.</param>
/// <param name="time">Times questions, announcements and their ends.</param>
internal sealed class LanPeers(GossipOptions options, ILanScreen screen, TimeProvider time)
    : IPeerSource
{
    /// <summary>Time between two looks at the schedules, which count in seconds.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>Time between two searches for new interfaces and addresses.</summary>
    private static readonly TimeSpan SearchInterval = TimeSpan.FromMinutes(1);

    private readonly long _started = time.GetTimestamp();

    /// <summary>Kept when this source runs again, so that what it found can expire.</summary>
    private FoundNodes? _found;

    private TimeSpan Now => time.GetElapsedTime(_started);

    /// <summary>Whether this node can be dialled at each address of its machine.</summary>
    private bool IsOnAll => options.Advertise is null
        && options.Listen?.StartsWith(LanSegment.All, StringComparison.Ordinal) is true;

    /// <summary>
    /// Many hosts have no multicast. That is no problem for a node that has not asked for it, and
    /// that has addresses to dial.
    /// </summary>
    private bool IsOptional => options.Discovery.IsAutomatic && options.Bootstrap.Count > 0;

    /// <exception cref="IOException">No network takes multicast.</exception>
    public async Task RunAsync(LocalNode node, IPeerAddresses peers, CancellationToken stop)
    {
        var found = _found ??= new(peers);
        var open = new List<OpenLink>();
        try
        {
            for (var searchAt = Now; ; await Task.Delay(Tick, time, stop).ConfigureAwait(false))
            {
                if (Now >= searchAt)
                {
                    searchAt = Now + SearchInterval;
                    Search(open, node, found, stop);
                }

                var isReminderDue = found.Review(Now);
                Close(open, link => link.Listening.IsCompleted || !TrySpeak(link, isReminderDue));
                if (open.Count == 0 && !IsOptional)
                {
                    throw new IOException(
                        "Nodes on the LAN cannot be discovered: no network interface supports "
                        + "multicast, or another program has exclusive use of port 5353.");
                }
            }
        }
        catch (NetworkInformationException) when (IsOptional)
        {
            // The system does not let this process list its interfaces.
        }
        finally
        {
            open.ForEach(link => link.Segment.TrySend(link.Responder.Goodbye()));
            Close(open, _ => true);
        }
    }

    private static void Close(List<OpenLink> open, Predicate<OpenLink> isOver)
    {
        foreach (var link in open.FindAll(isOver))
        {
            open.Remove(link);
            link.Segment.Dispose();
        }
    }

    /// <summary>Opens the links that are new, and closes those that are gone.</summary>
    private void Search(
        List<OpenLink> open, LocalNode node, FoundNodes found, CancellationToken stop)
    {
        var links = LanSegment.Links.ToList();
        Close(open, link => !links.Remove(link.Segment.Link));
        foreach (var segment in links.Select(LanSegment.TryOpen).OfType<LanSegment>())
        {
            var responder = new LanResponder(RecordsOf(node, segment.Link.Own));
            open.Add(new(
                segment, responder, new(), ListenAsync(segment, responder, node, found, stop)));
        }
    }

    /// <summary>A node that cannot be dialled has no records, and only asks for others.</summary>
    private ImmutableArray<DnsRecord> RecordsOf(LocalNode node, IPAddress own)
    {
        // On each network the node is where its packet comes from.
        var port = node.ListenAddress[(node.ListenAddress.LastIndexOf(':') + 1)..];
        return node.ListenAddress.Length == 0 ? [] : LanService.RecordsOf(
            IsOnAll ? node with { ListenAddress = $"{own}:{port}" } : node, own,
            screen.TagOf(node.Did));
    }

    /// <summary>Sends what is due on a link. Returns false if its network is gone.</summary>
    private bool TrySpeak(OpenLink link, bool isReminderDue)
    {
        var (announces, asks) = link.Schedule.Take(Now);
        return link.Segment.TrySend(announces ? link.Responder.Announce(Now) : null)
            && link.Segment.TrySend(asks || isReminderDue ? LanService.Query : null);
    }

    private async Task ListenAsync(
        LanSegment segment, LanResponder responder, LocalNode node, FoundNodes found,
        CancellationToken stop)
    {
        // A busy link must not keep the caller from opening the others.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            while (true)
            {
                var (packet, client) = await segment.ReceiveAsync(stop).ConfigureAwait(false);
                foreach (var other in LanService.NodesIn(packet).Where(
                    n => n.Network == node.Network && n.Name != LanService.NameOf(node)
                        && PeerRecord.IsReachable(n.Address, node.ListenAddress)
                        && screen.IsWanted(n)))
                {
                    found.Hear(other, Now);
                }

                if (!packet.IsResponse)
                {
                    var response = client is null
                        ? responder.Answer(packet, Now)
                        : responder.AnswerOneShot(packet);
                    segment.TrySend(response, client);
                }
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The link is gone or was closed. The next search opens it again if it still exists.
        }
    }

    private sealed record OpenLink(
        LanSegment Segment, LanResponder Responder, LanSchedule Schedule, Task Listening);
}
