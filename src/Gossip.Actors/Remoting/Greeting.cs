using Google.Protobuf;
using Gossip.Actors.Platform;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Remoting;

/// <summary>
/// The first two frames of each side on a new connection, before Akka.Remote uses it: where the
/// sender can be dialled, and whether it is a member. The dialling side learns from it the address
/// to send to, whatever name it dialled.
/// </summary>
/// <param name="Address">The peer's address in Akka.Remote.</param>
/// <param name="IsMember">See <see cref="Admission"/>.</param>
internal sealed record Greeting(AkkaAddress Address, bool IsMember)
{
    private const int NonceBytes = 16;

    /// <summary>The longest address, a nonce and a proof fit many times.</summary>
    private const int FrameBytesMax = 1024;

    /// <summary>Why the peer is not a cluster member, if a secret or the network is the cause.
    /// </summary>
    public PeerProblem? Problem { get; init; }

    /// <inheritdoc cref="PeerCredentials.ExpectsGuests"/>
    public bool ExpectsGuests { get; init; }

    /// <summary>Milliseconds by which the peer's clock is ahead; null if it sent no time.</summary>
    public long? ClockOffset { get; init; }

    /// <summary>
    /// What the peer said in its <see cref="KnownMemberList"/>, if it is a member. It is null for
    /// a peer that sends no list.
    /// </summary>
    public IReadOnlyList<KeyValuePair<Did, long>>? KnownMembers { get; init; }

    /// <summary>The seat that this node's database has confirmed for the peer.</summary>
    public SeatClaim? Seat { get; init; }

    /// <summary>Null unless the peer is a member with a seat in another database.</summary>
    public ServiceSeat? ServiceSeat { get; init; }

    /// <summary>Exchanges greetings.</summary>
    /// <exception cref="TransportException">The peer disconnected, or does not greet.</exception>
    public static async Task<Greeting> ExchangeAsync(
        IConnection connection, LocalGreeting self, Membership members, bool isAccepted,
        CancellationToken stop)
    {
        var own = new Membership.Party(self.Did, RandomSource.NextBytes(NonceBytes));
        await connection.SendAsync([self.Encode(own.Nonce, members.DatabaseId)], stop)
            .ConfigureAwait(false);
        var greeting = await ReceiveAsync(connection, Wire.Proto.Greeting.Parser, stop)
            .ConfigureAwait(false);
        if (!greeting.Refusal.IsEmpty)
        {
            throw new TransportException(
                $"{connection.RemoteAddress} refused the connection: {Show(greeting.Refusal)}");
        }

        var address = AddressIn(greeting, connection);
        var peer = new Membership.Party(connection.Peer, greeting.Nonce.ToByteArray());
        var place = isAccepted && RemoteAddress.ListenAddressOf(address) is { } listen
            ? listen
            : connection.RemoteAddress;
        var rules = members.ForDatabase(greeting.Database.Span);
        var seats = new SeatHandshake(connection, rules, greeting, isAccepted);
        return await ProveAsync(
            connection, self, rules, seats, (own, peer), (address, place), isAccepted, stop)
            .ConfigureAwait(false);
    }

    /// <summary>Tells the peer why its connection is ended now.</summary>
    /// <exception cref="TransportException">The peer disconnected before.</exception>
    public static ValueTask RefuseAsync(
        IConnection connection, string reason, CancellationToken stop) => connection.SendAsync(
        [new Wire.Proto.Greeting { Refusal = ByteString.CopyFromUtf8(reason) }.ToByteArray()],
        stop);

    /// <summary>Removes control characters, since a peer chose the text.</summary>
    public static string Show(ByteString text) =>
        new([.. text.ToStringUtf8().Where(c => !char.IsControl(c))]);

    /// <summary>Exchanges the proofs, and carries out the <see cref="Admission"/>.</summary>
    private static async Task<Greeting> ProveAsync(
        IConnection connection, LocalGreeting self, Membership members, SeatHandshake seats,
        (Membership.Party Own, Membership.Party Peer) parties,
        (AkkaAddress Remote, string Shown) address, bool isAccepted, CancellationToken stop)
    {
        var (own, peer) = parties;

        // Until the peer has this node's proof, it keeps its socket open, which tells its user.
        var origin = members.Rules.TrustsLoopback ? OriginOf(connection) : PeerOrigin.Remote;
        var proof = new Wire.Proto.MembershipProof
        {
            Proof = ByteString.CopyFrom(members.Prove(own, peer)),
            Network = ByteString.CopyFromUtf8(self.Network),
            TimeMs = (ulong)(self.Now() ?? 0),
            ListsMembers = self.KnownMembers is not null,
            ExplainsRefusal = self.Evidence is not null,
            IsHub = self.IsHub,
            SeatNumber = (ulong)(self.Seat?.Number ?? 0),
            SeatInstance = self.Seat?.Instance ?? 0,
            Application = seats.OwnApplication,
        };
        if (!seats.Answers)
        {
            await connection.SendAsync([proof.ToByteArray()], stop).ConfigureAwait(false);
        }

        var received = await ReceiveAsync(connection, Wire.Proto.MembershipProof.Parser, stop)
            .ConfigureAwait(false);
        var evidence = received.ExplainsRefusal ? self.Evidence : null;
        var seat = await seats.ConfirmAsync(received, stop).ConfigureAwait(false);
        var network = received.Network.ToStringUtf8();
        var (standing, cause) = Admission.Decide(members.Rules, new(peer.Did)
        {
            IsSelf = peer.Did == own.Did,

            // A refusal has no proof, and only says whether its sender lacks a secret.
            Secret = !received.Refused ? members.Verify(peer, own, received.Proof.Span)
                : received.LacksSecret ? SecretProof.None
                : SecretProof.Wrong,
            Origin = origin,
            HasSeat = seat is not null,
            IsInvited = members.IsInvited?.Invoke(peer.Did) == true,
            UsesOtherDatabase = members.IsForOtherDatabase,
            IsOfOtherNetwork = network is not "" && self.Network is not ""
                && network != self.Network,
            ExpectsGuests = received.ExplainsRefusal,
            IsHub = received.IsHub,
            HasRefused = received.Refused,
        });
        var isRefused = standing == PeerStanding.Refused;
        var isMember = standing == PeerStanding.Member;
        var problem = cause is { } kind ? ProblemOf(kind) : null;
        if (received.Refused)
        {
            await ExchangeEvidenceAsync(isRefusedHere: false).ConfigureAwait(false);
            throw new TransportException($"{connection.RemoteAddress} {problem?.Advice}")
            {
                Problem = problem,
            };
        }

        if (seats.Answers)
        {
            var answer = isRefused
                ? new()
                {
                    Refused = true,
                    ExplainsRefusal = proof.ExplainsRefusal,
                    LacksSecret = members is { IsForOtherDatabase: true, HasSecret: false },
                }
                : proof;
            await connection.SendAsync([answer.ToByteArray()], stop).ConfigureAwait(false);
            if (isRefused)
            {
                await ExchangeEvidenceAsync(isRefusedHere: true).ConfigureAwait(false);
            }
        }

        if (isRefused)
        {
            throw new TransportException(
                $"{connection.RemoteAddress} is not a cluster member."
                + (problem is null ? "" : $" It {problem.Advice}"))
            {
                IsStranger = true,
                Problem = problem,
            };
        }

        return new(address.Remote, isMember)
        {
            Seat = seat,
            ExpectsGuests = received.ExplainsRefusal,
            ServiceSeat = isMember && seat is null ? seats.FindServiceSeat(received) : null,
            KnownMembers = self.KnownMembers is { } known && received.ListsMembers
                ? await ExchangeMembersAsync(connection, isMember, known, stop)
                    .ConfigureAwait(false)
                : null,
            Problem = problem,
            ClockOffset = received.TimeMs is > 0 and <= ProtocolLimits.TimeMax
                ? (long)received.TimeMs - self.Now()
                : null,
        };

        Task ExchangeEvidenceAsync(bool isRefusedHere) => evidence is null
            ? Task.CompletedTask
            : RefusalExchange.RunAsync(connection, evidence, isRefusedHere, stop);

        PeerProblem ProblemOf(PeerProblemKind found) => new(peer.Did, address.Shown, found)
        {
            Detail = found == PeerProblemKind.WrongNetwork
                ? Handshake.NetworkMismatch(network, self.Network)
                : "",
            IsRefusal = isRefused || found == PeerProblemKind.WrongNetwork,
            IsIncoming = isAccepted,
            IsOtherDatabase = members.IsForOtherDatabase,
        };
    }

    private static PeerOrigin OriginOf(IConnection connection) =>
        Transport.Address.TryParse(connection.RemoteAddress) is not { IsOnLoopback: true }
            ? PeerOrigin.Remote
        : connection is FramedConnection framed && !framed.HasTrustedUser() ? PeerOrigin.OtherUser
        : PeerOrigin.OwnUser;

    /// <summary>A stranger gets an empty list, and its own list is ignored.</summary>
    private static async Task<List<KeyValuePair<Did, long>>> ExchangeMembersAsync(
        IConnection connection, bool isMember, KeyValuePair<Did, long>[] known,
        CancellationToken stop)
    {
        await connection.SendAsync([KnownMemberList.Encode(isMember ? known : [])], stop)
            .ConfigureAwait(false);
        var frame = await ReceiveAsync(connection, stop).ConfigureAwait(false);
        return isMember ? KnownMemberList.Decode(frame.Span) : [];
    }

    private static async Task<ReadOnlyMemory<byte>> ReceiveAsync(
        IConnection connection, CancellationToken stop) =>
        await connection.ReceiveAsync(stop).ConfigureAwait(false) ?? throw new TransportException(
            $"{connection.RemoteAddress} closed the connection before its greeting. It is not "
            + "accepting more connections, or is not a Gossip node of this version.");

    private static async Task<T> ReceiveAsync<T>(
        IConnection connection, MessageParser<T> parser, CancellationToken stop)
        where T : IMessage<T>
    {
        var frame = await ReceiveAsync(connection, stop).ConfigureAwait(false);
        try
        {
            return frame.Length <= FrameBytesMax
                ? parser.ParseFrom(frame.Span)
                : throw new FormatException(
                    $"The greeting has {frame.Length} bytes, but the limit is {FrameBytesMax}.");
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or FormatException)
        {
            throw NoGreeting(connection, e);
        }
    }

    private static AkkaAddress AddressIn(Wire.Proto.Greeting greeting, IConnection connection)
    {
        try
        {
            var address = greeting.ListenAddress.ToStringUtf8();
            return address.All(IsOfAddress)
                ? RemoteAddress.Of(
                    connection.Peer, address, (int)Math.Clamp(greeting.Process, 1, ushort.MaxValue))
                : throw new TransportException(
                    "The peer's address contains characters that are not valid in a host name.");
        }
        catch (TransportException e)
        {
            throw NoGreeting(connection, e);
        }
    }

    /// <summary>Whether host names or IPv6 addresses with a scope have this character; none of
    /// these means something in an actor's path.</summary>
    private static bool IsOfAddress(char c) =>
        char.IsLetterOrDigit(c) || c is '.' or '-' or '_' or ':' or '[' or ']' or '%';

    private static TransportException NoGreeting(IConnection connection, Exception why) => new(
        $"{connection.RemoteAddress} did not send the greeting of a Gossip node of this version: "
        + why.Message,
        why);
}

/// <summary>This node's own greeting on each new connection.</summary>
/// <param name="Did">Its key, which the connection proves.</param>
/// <param name="ListenAddress">HOST:PORT where it can be dialled; empty: nowhere.</param>
/// <param name="Process">1 to 65,535; see <see cref="RemoteAddress.Of"/>.</param>
internal sealed record LocalGreeting(Did Did, string ListenAddress, int Process)
{
    public AkkaAddress Address { get; } = RemoteAddress.Of(Did, ListenAddress, Process);

    /// <summary>The name of its network; empty if it sends none.</summary>
    public string Network { get; init; } = "";

    /// <summary>Its clock; null if it sends no time.</summary>
    public TimeProvider? Time { get; init; }

    /// <summary>See <see cref="KnownMemberList"/>; null if it exchanges no such list.</summary>
    public KeyValuePair<Did, long>[]? KnownMembers { get; init; }

    /// <summary>Null unless the node is part of a fleet, or the peer may be a guest.</summary>
    public IRefusalEvidence? Evidence { get; init; }

    public bool IsHub { get; init; }

    /// <summary>Null unless the node runs in a seat of a shared database.</summary>
    public SeatClaim? Seat { get; init; }

    public long? Now() => Time?.GetUtcNow().ToUnixTimeMilliseconds();

    public byte[] Encode(byte[] nonce, byte[]? database = null) => new Wire.Proto.Greeting
    {
        ListenAddress = ByteString.CopyFromUtf8(ListenAddress),
        Nonce = ByteString.CopyFrom(nonce),
        Process = (uint)Process,
        Database = ByteString.CopyFrom(database ?? []),
    }.ToByteArray();
}
