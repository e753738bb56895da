using System.Buffers.Binary;
using System.Collections.Concurrent;
using Akka.Actor;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// A node's connections below Akka.Remote, each with the key that the other side proved. A session
/// opens one before it sends anything, so that it learns at once why dialling failed; Akka.Remote
/// then takes it over (see <see cref="RemoteTransport"/>).
/// </summary>
internal sealed class PeerConnections(
    ITransport transport,
    IListener? listener,
    LocalGreeting self,
    Membership members,
    GossipOptions options,
    NodeClock clock) : IExtension
{
    public const string Superseded = "another instance has taken the peer's seat";

    private readonly ITunnelingTransport? _tunnels = transport as ITunnelingTransport;
    private readonly ConcurrentDictionary<AkkaAddress, Association> _unclaimed = new();
    private readonly ConcurrentDictionary<long, Association> _associations = new();
    private readonly TaskCompletionSource _accepting =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly Lock _gate = new();
    private long _last;
    private long _dropped;
    private volatile string? _refusal;

    /// <summary>This node in Akka.Remote.</summary>
    public AkkaAddress Self => self.Address;

    public GossipLimitOptions Sizes => options.Sizes;

    public TimeSpan HandshakeTimeout => options.Times.HandshakeTimeout;

    public TimeProvider Time => clock.Time;

    public IListener? Listener => listener;

    public Membership Membership => members;

    /// <summary>
    /// Completes when the actors that handle peers run: an application may take long to start.
    /// </summary>
    public Task Accepting => _accepting.Task;

    /// <summary>Bytes received from all peers that are not stored or refused yet.</summary>
    public ReceiveWindow Received { get; } = new(options.Sizes.ReceivedBytesMax);

    /// <summary>Connections and rate limits of each identity.</summary>
    public PeerConnectionCounts Counts { get; } = new(options, clock);

    /// <summary>
    /// Null until the node is built. Akka.Remote needs the connections earlier, when the actor
    /// system starts.
    /// </summary>
    public IConnectionOwner? Owner { get; set; }

    /// <summary>
    /// Whether members can reach actors other than the sessions. They cannot in an application's
    /// actor system, which has its own remoting and its own cluster.
    /// </summary>
    public bool MembersReachActors { get; init; } = true;

    /// <summary>
    /// Number of messages that were dropped: their sender may not reach the recipient, or they
    /// could create an object of any type.
    /// </summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Finds a system's connections; null when it does not use this transport.</summary>
    public static PeerConnections? Of(ActorSystem system) => system.GetExtension<PeerConnections>();

    public IEnumerable<Association> Open => _associations.Values.Where(one => one.IsOpen);

    /// <summary>Members that are connected now.</summary>
    public IEnumerable<AkkaAddress> Members =>
        Open.Where(one => one.IsMember).Select(one => one.RemoteAddress);

    /// <summary>Lets <see cref="Of"/> find these connections.</summary>
    public void AddTo(ActorSystem system) => system.RegisterExtension(new Extension(this));

    /// <summary>Whether a peer is connected through the shared database.</summary>
    public bool HasTunnel(Did peer) => Open.Any(one => IsTunnel(one, peer));

    public Task CloseTunnelsAsync(Did peer, string reason) =>
        CloseAsync(one => IsTunnel(one, peer), reason);

    /// <summary>The key of the member that is connected with this address; else null.</summary>
    public Did? MemberAt(AkkaAddress address) => _associations.Values.FirstOrDefault(
        association => association is { IsOpen: true, IsMember: true }
            && association.RemoteAddress.WithProtocol(address.Protocol).Equals(address))?.Peer;

    /// <summary>Begins to accept peers.</summary>
    public void Accept() => _accepting.TrySetResult();

    public void CountDropped() => Interlocked.Increment(ref _dropped);

    /// <summary>
    /// Connects. Akka.Remote takes the connection over, unless it has one with that node already.
    /// </summary>
    /// <exception cref="TransportException">No Gossip node answers there, and why.</exception>
    public async Task<Association> DialAsync(string address, CancellationToken stop)
    {
        var dialed = await OpenAsync(address, stop).ConfigureAwait(false);
        var remote = dialed.RemoteAddress;
        if (remote.Equals(Self))
        {
            await dialed.CloseAsync(
                "the address belongs to this node itself").ConfigureAwait(false);
            throw new TransportException($"{address} is this node itself.") { IsSelf = true };
        }

        if (_associations.Values.Any(a => a.IsOpen && a.RemoteAddress.Equals(remote))
            || !_unclaimed.TryAdd(remote, dialed))
        {
            await dialed.CloseAsync("another connection already exists").ConfigureAwait(false);
        }
        else
        {
            _ = ExpireAsync(dialed);
        }

        return dialed;
    }

    /// <summary>Gives Akka.Remote the connection that was dialled just now, or a new one.</summary>
    /// <exception cref="TransportException">It cannot be dialled, or is another node.</exception>
    public async Task<Association> AssociateAsync(AkkaAddress address, CancellationToken stop)
    {
        if (!_unclaimed.TryRemove(address, out var dialed))
        {
            var target = _tunnels?.FindDetour(address) ?? RemoteAddress.ListenAddressOf(address)
                ?? throw new TransportException(
                    $"{address} does not listen for connections, so it has to connect to this "
                    + "node.");

            // Akka sends heartbeats to a replaced member until it has removed it. Each would cost
            // a TLS handshake with the successor.
            var holders = Members.Append(Self)
                .Where(member => RemoteAddress.ListenAddressOf(member) == target).ToList();
            if (holders.Count > 0 && !holders.Contains(address))
            {
                throw new TransportException(
                    $"{address} is not dialed, because {holders[0]} has its address.");
            }

            dialed = await OpenAsync(target, stop).ConfigureAwait(false);
            if (!dialed.RemoteAddress.Equals(address))
            {
                await dialed.CloseAsync(
                    "the address belongs to another node").ConfigureAwait(false);
                throw new TransportException(
                    $"The node at {target} is {dialed.RemoteAddress}, not {address}.");
            }
        }

        return _associations[dialed.Number] = dialed;
    }

    /// <summary>Gives Akka.Remote a peer's connection, once the peer has greeted.</summary>
    /// <exception cref="TransportException">No greeting, or too many connections.</exception>
    public async Task<Association> AcceptAsync(IConnection connection, CancellationToken stop)
    {
        var accepted = await GreetAsync(connection, isAccepted: true, stop).ConfigureAwait(false);
        if (RemoteAddress.ListenAddressOf(accepted.RemoteAddress) is null)
        {
            Owner?.NoteNonListening(accepted.Peer);
        }

        foreach (var older in _associations.Values.Where(other => other.Peer == accepted.Peer))
        {
            older.OnRedialed();
        }

        return _associations[accepted.Number] = accepted;
    }

    /// <summary>Returns the body that belongs to this placeholder, and its connection.</summary>
    public (Association Origin, ReadOnlyMemory<byte> Body)? TakeBody(ReadOnlySpan<byte> placeholder)
        => placeholder.Length == SessionMessageSerializer.PlaceholderBytes
            && _associations.TryGetValue(
                BinaryPrimitives.ReadInt64LittleEndian(placeholder), out var origin)
            && origin.Bodies.Take(BinaryPrimitives.ReadInt64LittleEndian(placeholder[8..]))
                is { } body
            ? (origin, body)
            : null;

    /// <summary>
    /// Records that the peer has associated. Once it did so by a connection that it dialled,
    /// Akka.Remote (1.5) takes its messages by that one, and no longer by one that this node
    /// dialled. The peer writes there, too, unless it was just connecting when this process
    /// replaced an older one at its address: nothing that it writes would ever arrive.
    /// See tests/Tools/upstream/akka-remote-deaf-after-restart.sh.
    /// </summary>
    public void Associated(Association association, ulong uid)
    {
        lock (_gate)
        {
            association.PeerUid = uid;
            var all = _associations.Values
                .Where(a => a.PeerUid == uid && a.RemoteAddress.Equals(association.RemoteAddress))
                .ToLookup(a => a.IsAccepted);
            foreach (var dialed in all[true].Any() ? all[false] : [])
            {
                dialed.IsPassedOver = true;
            }
        }
    }

    /// <summary>Removes a closed connection.</summary>
    public void Forget(Association association)
    {
        _associations.TryRemove(association.Number, out _);
        Counts.Leave(association.Peer, association.IsAccepted);
    }

    public Task CloseAsync() => CloseAsync(_ => true, "this node is shutting down");

    public Task CloseAsync(Func<Association, bool> selects, string reason) => Task.WhenAll(
        _associations.Values.Concat(_unclaimed.Values).Where(selects)
            .Select(association => association.CloseAsync(reason)));

    /// <summary>Closes all connections, and makes no further ones.</summary>
    public Task RefuseAllAsync(string reason)
    {
        _refusal = reason;
        return CloseAsync(_ => true, reason);
    }

    private bool IsTunnel(Association association, Did peer) =>
        association.Peer == peer && _tunnels?.IsTunnel(association.SocketAddress) == true;

    private async Task<Association> OpenAsync(string address, CancellationToken stop) =>
        await GreetAsync(
            await transport.DialAsync(address, stop).ConfigureAwait(false),
            isAccepted: false,
            stop).ConfigureAwait(false);

    private async Task<Association> GreetAsync(
        IConnection connection, bool isAccepted, CancellationToken stop)
    {
        using var late = new CancellationTokenSource(options.Times.HandshakeTimeout, clock.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        var allowance = Counts.Enter(connection.Peer, isAccepted, out var full);
        try
        {
            if (allowance is null)
            {
                var refusal = $"{full.Reason} is reached";
                Owner?.Exceed(full.Limit, $"{connection.RemoteAddress}: {refusal}");
                await Greeting.RefuseAsync(connection, refusal, either.Token).ConfigureAwait(false);
                throw new TransportException(refusal);
            }

            if (_refusal is { } reason)
            {
                await Greeting.RefuseAsync(connection, reason, either.Token).ConfigureAwait(false);
                throw new TransportException(reason);
            }

            var own = self with
            {
                Evidence = Owner?.FindEvidence(connection.Peer),
                KnownMembers = Owner?.KnownMembers,
                Guests = Owner,
            };
            var greeting = await Greeting
                .ExchangeAsync(connection, own, members, isAccepted, either.Token)
                .ConfigureAwait(false);
            KeepLatestHolder(connection, greeting.Place);
            Owner?.NoteGreeting(connection.Peer, greeting.Problem);
            var (address, isMember) = greeting;
            return new(this, Interlocked.Increment(ref _last), connection, address, isMember)
            {
                Allowance = allowance,
                IsAccepted = isAccepted,
                KnownMembers = greeting.KnownMembers,
                Place = greeting.Place,
            };
        }
        catch (Exception e)
        {
            if (e is TransportException { IsStranger: true } stranger)
            {
                Owner?.NoteStranger(connection.Peer, connection.RemoteAddress, stranger.Problem);
            }
            else if (e is TransportException { Problem: { } problem })
            {
                Owner?.NoteGreeting(connection.Peer, problem);
            }

            await connection.DisposeAsync().ConfigureAwait(false);
            if (allowance is not null)
            {
                Counts.Leave(connection.Peer, isAccepted);
            }

            if (e is OperationCanceledException && !stop.IsCancellationRequested)
            {
                throw new TransportException(
                    $"{connection.RemoteAddress} did not send its greeting within "
                    + $"{options.Times.HandshakeTimeout}.",
                    e)
                {
                    IsSilent = true,
                };
            }

            throw;
        }
    }

    /// <summary>
    /// An instance that cannot reach its database does not notice the loss of its seat. Another
    /// service cannot look that up either, and goes by the number of the taking.
    /// </summary>
    /// <exception cref="TransportException">A later holder of the seat is connected.</exception>
    private void KeepLatestHolder(IConnection connection, DatabasePlace place)
    {
        if (place.Service is null)
        {
            return;
        }

        if (Open.Any(other => other.Peer == connection.Peer && other.Place.Supersedes(place)))
        {
            throw new TransportException($"{connection.RemoteAddress} is refused: {Superseded}.");
        }

        _ = CloseAsync(
            other => other.Peer == connection.Peer && place.Supersedes(other.Place), Superseded);
    }

    /// <summary>Closes a dialled connection that Akka.Remote has not taken over in time.</summary>
    private async Task ExpireAsync(Association dialed)
    {
        await Task.Delay(options.Times.HandshakeTimeout, clock.Time, dialed.Closed)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_unclaimed.TryRemove(KeyValuePair.Create(dialed.RemoteAddress, dialed)))
        {
            await dialed.CloseAsync("no session was started").ConfigureAwait(false);
        }
    }

    private sealed class Extension(PeerConnections connections)
        : ExtensionIdProvider<PeerConnections>
    {
        public override PeerConnections CreateExtension(ExtendedActorSystem system) => connections;
    }
}
