using System.Collections.Concurrent;
using Akka.Actor;

namespace Gossip.Actors.Node.Sessions;

/// <summary>
/// The sessions with peers. Each dialled or accepted one gets a <see cref="PeerLink"/> and a state
/// machine.
/// </summary>
internal sealed class ConnectionTable(NodeContext node, NodeFacts facts)
{
    private readonly ConcurrentDictionary<Link, PeerLink> _links = new();

    /// <summary>
    /// Ended sessions whose last messages topics have still to store. Their connection may go on,
    /// and has the bytes back only then.
    /// </summary>
    private readonly ConcurrentDictionary<Link, PeerLink> _owing = new();

    private long _last;

    /// <summary>It is told when members connect and disconnect.</summary>
    public AgeReports Ages { get; init; } = new(node, store: null);

    public IEnumerable<PeerLink> All => _links.Values;

    public PeerLink? Find(Link link) => _links.GetValueOrDefault(link);

    /// <summary>Opens a session on a connection that this node has dialled.</summary>
    public NewSession AddDialed(Association connection, string address, IActorRef acceptor) =>
        Open(connection, address, acceptor, address);

    /// <summary>
    /// Opens a session for a peer's first message. Null when the connection already has its two:
    /// one begun by the peer, one by this node.
    /// </summary>
    public NewSession? TryAccept(Association origin, IActorRef peer) =>
        origin.SessionCount < node.Options.Sizes.ConnectionsPerProcessMax
            ? Open(origin, origin.SocketAddress, peer, null)
            : null;

    public void Remove(PeerLink link)
    {
        _owing[link.Id] = link;
        _links.TryRemove(link.Id, out _);
        Ages.RemoveLink(link.Id);
        foreach (var (id, ended) in _owing)
        {
            if (!ended.IsOwing)
            {
                _owing.TryRemove(id, out _);
            }
        }
    }

    /// <summary>Returns bytes of a session's messages that are stored or refused.</summary>
    public void GiveBack(Link id, int bytes)
    {
        if (Find(id) is { } link)
        {
            link.GiveBack(bytes);
        }
        else if (_owing.TryGetValue(id, out var ended))
        {
            ended.GiveBack(bytes);
            if (!ended.IsOwing)
            {
                _owing.TryRemove(id, out _);
            }
        }
    }

    /// <summary>Waits until every session has sent its last messages and ended.</summary>
    public Task DrainAsync() => Task.WhenAll(_links.Values.Select(link => link.Closed));

    private void NoteMembers(Association connection)
    {
        var now = node.Now.UnixMilliseconds;
        facts.Members.Note(connection.Peer, connection.IsMember, now);

        // A connected peer has shown itself whether it is a member, and may have stopped being one.
        foreach (var (member, seen) in (connection.KnownMembers ?? [])
            .Where(known => known.Key != node.Self.Did && !All.Any(l => l.Peer == known.Key)))
        {
            facts.Members.Learn(member, seen, now);
        }
    }

    private NewSession Open(
        Association connection, string remoteAddress, IActorRef recipient, string? dialedAddress)
    {
        var id = new Link(Interlocked.Increment(ref _last));
        var peer = connection.Peer;
        var link = _links[id] = new(id, peer, remoteAddress, recipient, node.Options.Sizes)
        {
            HasListedMembers = connection is { IsMember: true, KnownMembers: not null },
            HasSeatHere = connection.Place.IsHere && facts.Siblings?.HasOwnTables(peer) != true,
            ListenAddress = RemoteAddress.ListenAddressOf(connection.RemoteAddress),
        };
        if (facts.Restrictions?.Barred.GetValueOrDefault(peer) is { } reason)
        {
            // A barred peer only gets a goodbye; its messages are not read.
            return new(link, new RejectedSession(id, peer, dialedAddress, reason));
        }

        NoteMembers(connection);
        if (connection.IsMember && peer != node.Self.Did)
        {
            Ages.AddMember(id, isDialed: dialedAddress is not null);
        }
        else if (peer != node.Self.Did)
        {
            FleetSetupLog.ReportGuest(node.Logger, node.Options, peer);
        }

        var nonce = new Nonce(
            BitConverter.ToUInt128(RandomSource.NextBytes(16)));
        return new(link, new PeerSession(
            id, peer, dialedAddress, nonce, node.Self, node.Options, connection.Allowance,
            connection.IsMember, isGuest: node.Options.MembersOnly && !connection.IsMember)
        {
            AnswersHello = dialedAddress is null,
            HasSeatHere = connection.Place.IsHere,
            Service = connection.Place.Service,
        });
    }
}
