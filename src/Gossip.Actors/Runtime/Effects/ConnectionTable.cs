using System.Collections.Concurrent;
using System.Security.Cryptography;
using Akka.Actor;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;

namespace Gossip.Actors.Runtime;

/// <summary>
/// The sessions with peers. Each dialled or accepted one gets a <see cref="PeerLink"/> and a state
/// machine.
/// </summary>
internal sealed class ConnectionTable(
    ActorSystem system,
    PeerConnections connections,
    LocalNode self,
    GossipOptions options,
    EffectRunner effectRunner,
    Action<SessionSupervisor.Open> openSession)
{
    private readonly ConcurrentDictionary<Link, PeerLink> _links = new();

    /// <summary>
    /// Ended sessions whose last messages topics have still to store. Their connection may go on,
    /// and has the bytes back only then.
    /// </summary>
    private readonly ConcurrentDictionary<Link, PeerLink> _owing = new();

    private long _last;

    public IEnumerable<PeerLink> All => _links.Values;

    public TimeSpan WriteTimeout => options.Times.WriteTimeout;

    public PeerLink? Find(Link link) => _links.GetValueOrDefault(link);

    public void Dial(string address) => _ = DialAsync(address);

    /// <summary>
    /// Opens a session for a peer's first message. Null when the connection already has its two:
    /// one begun by the peer, one by this node.
    /// </summary>
    public SessionSupervisor.Open? TryAccept(Association origin, IActorRef peer) =>
        origin.SessionCount < options.Sizes.ConnectionsPerProcessMax
            ? Open(origin, origin.SocketAddress, peer, null)
            : null;

    public void Remove(PeerLink link)
    {
        _owing[link.Id] = link;
        _links.TryRemove(link.Id, out _);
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

    /// <summary>Reads the page that a peer asked for, and sends it.</summary>
    public async Task ServeAsync(Effect.ServePull serve, IEntryStore store)
    {
        if (Find(serve.Link) is not { } link)
        {
            return;
        }

        if (!await link.Pages.BeginAsync(effectRunner.Stopping).ConfigureAwait(false))
        {
            effectRunner.Reports.Refuse(
                RefusalCode.QueueFull, $"{serve.Link}: too many pulls at once");
            return;
        }

        try
        {
            var page = await PullPageReader
                .ReadAsync(store, serve, options.Sizes, effectRunner.Stopping)
                .ConfigureAwait(false);
            effectRunner.Reports.Count(Counter.EntriesServed, page.Entries.Length);

            // The session ends the turn when it has sent the page, so only a few pages wait there.
            effectRunner.Router.Tell(new Signal.Send(serve.Link, page));
        }
        catch
        {
            link.Pages.End();
            throw;
        }
    }

    private async Task DialAsync(string address)
    {
        try
        {
            var dialed = await connections
                .DialAsync(address, effectRunner.Stopping).ConfigureAwait(false);
            var remote = dialed.RemoteAddress;
            var acceptor = SessionSupervisor.AcceptorAt(
                system, remote.WithProtocol($"akka.{remote.Protocol}"));
            openSession(Open(dialed, address, acceptor, address));
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // Whatever it was: who waits for the result would else wait for ever.
            var isSelf = e is TransportException { IsSelf: true };
            if (isSelf)
            {
                effectRunner.Reports.Refuse(RefusalCode.SelfDialed, e.Message);
            }

            effectRunner.Router.Tell(new Signal.DialFailed(
                address, isSelf ? GoodbyeCode.SelfDial : GoodbyeCode.None, e.Message));
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }

    private SessionSupervisor.Open Open(
        Association connection, string remoteAddress, IActorRef recipient, string? dialedAddress)
    {
        var id = new Link(Interlocked.Increment(ref _last));
        var peer = connection.Peer;
        var link = _links[id] = new(id, peer, remoteAddress, recipient, options.Sizes);
        if (effectRunner.Restrictions.Barred.TryGetValue(peer, out var reason))
        {
            // A barred peer only gets a goodbye; its messages are not read.
            return new(link, new RejectedSession(id, peer, dialedAddress, reason));
        }

        var nonce = new Nonce(
            BitConverter.ToUInt128(RandomNumberGenerator.GetBytes(16)));
        return new(link, new PeerSession(
            id, peer, dialedAddress, nonce, self, options, connection.Allowance,
            connection.IsMember));
    }
}
