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
/// <param name="IsMember">See <see cref="Membership"/>.</param>
internal sealed record Greeting(AkkaAddress Address, bool IsMember)
{
    private const int NonceBytes = 16;

    /// <summary>The longest address, a nonce and a proof fit many times.</summary>
    private const int FrameBytesMax = 1024;

    /// <summary>Why the peer is not a cluster member, if a secret or the network is the cause.
    /// </summary>
    public PeerProblem? Problem { get; init; }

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

    /// <summary>Exchanges the proofs, and decides whether the peer is a member.</summary>
    private static async Task<Greeting> ProveAsync(
        IConnection connection, LocalGreeting self, Membership members, SeatHandshake seats,
        (Membership.Party Own, Membership.Party Peer) parties,
        (AkkaAddress Remote, string Shown) address, bool isAccepted, CancellationToken stop)
    {
        var (own, peer) = parties;
        var proof = new Wire.Proto.MembershipProof
        {
            Proof = ByteString.CopyFrom(members.Prove(own, peer)),
            Network = ByteString.CopyFromUtf8(self.Network),
            TimeMs = (ulong)(self.Now() ?? 0),
            ListsMembers = self.KnownMembers is not null,
            ExplainsRefusal = self.Evidence is not null,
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
        var isInvited = members.IsInvited?.Invoke(peer.Did);
        var evidence = received.ExplainsRefusal ? self.Evidence : null;

        // A node without a secret may be a site of this peer, and must not be told to copy one.
        var mayBeGuest = received.ExplainsRefusal && !members.HasSecret;
        var seat = await seats.ConfirmAsync(received, stop).ConfigureAwait(false);
        if (received.Refused)
        {
            await ExchangeEvidenceAsync(isRefusedHere: false).ConfigureAwait(false);
            var why = ProblemOf(
                members.IsForOtherDatabase ? FindMissingSecret(members, received)
                : isInvited is not null || mayBeGuest ? PeerProblemKind.NotInvitedByPeer
                : members.HasSecret ? PeerProblemKind.NotAccepted
                : PeerProblemKind.SecretRequired);
            throw new TransportException($"{connection.RemoteAddress} {why.Advice}")
            {
                Problem = why,
            };
        }

        // A connection to the node's own address must get far enough to be recognized as such.
        var isMember = seat is not null
            || members.Includes(peer, own, connection.RemoteAddress, received.Proof.Span);
        var isKnown = isMember || isInvited == true;
        var isRefused = members.IsRequired && !isKnown && !peer.Did.Equals(own.Did);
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

        var mismatch = isRefused && isInvited == false ? PeerProblemKind.NotInvited
            : mayBeGuest ? null
            : members.MismatchWith(received.Proof.Span);
        var problem = !isKnown && mismatch is { } kind
            ? ProblemOf(kind) with { IsRefusal = isRefused }
            : null;
        if (isRefused)
        {
            throw new TransportException(
                $"{connection.RemoteAddress} is not a cluster member"
                + (members.IsForOtherDatabase ? "." : ", and members-only is set.")
                + (problem is null ? "" : $" It {problem.Advice}"))
            {
                IsStranger = true,
                Problem = problem,
            };
        }

        // The sessions refuse another network. Without this check it could join the Akka cluster.
        var network = received.Network.ToStringUtf8();
        var isForeign = network.Length > 0 && self.Network.Length > 0 && network != self.Network;
        isMember &= !isForeign;
        return new(address.Remote, isMember)
        {
            Seat = seat,
            ServiceSeat = isMember && seat is null ? seats.FindServiceSeat(received) : null,
            KnownMembers = self.KnownMembers is { } known && received.ListsMembers
                ? await ExchangeMembersAsync(connection, isMember, known, stop)
                    .ConfigureAwait(false)
                : null,
            Problem = !isForeign ? problem : ProblemOf(
                PeerProblemKind.WrongNetwork, Handshake.NetworkMismatch(network, self.Network)),
            ClockOffset = received.TimeMs is > 0 and <= ProtocolLimits.TimeMax
                ? (long)received.TimeMs - self.Now()
                : null,
        };

        Task ExchangeEvidenceAsync(bool isRefusedHere) => evidence is null
            ? Task.CompletedTask
            : RefusalExchange.RunAsync(connection, evidence, isRefusedHere, stop);

        PeerProblem ProblemOf(PeerProblemKind cause, string detail = "") =>
            new(peer.Did, address.Shown, cause, detail)
            {
                IsIncoming = isAccepted,
                IsOtherDatabase = members.IsForOtherDatabase,
            };
    }

    private static PeerProblemKind FindMissingSecret(
        Membership members, Wire.Proto.MembershipProof refusal) =>
        !members.HasSecret ? PeerProblemKind.NoOwnSecret
        : refusal.LacksSecret ? PeerProblemKind.PeerHasNoSecret
        : PeerProblemKind.DifferentSecret;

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

    /// <summary>Null unless the node is part of a fleet.</summary>
    public IRefusalEvidence? Evidence { get; init; }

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
