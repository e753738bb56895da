using Google.Protobuf;
using Proto = Gossip.Actors.Protocol.Wire.Proto;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Network.Remoting;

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

    /// <summary>The peer's place in a shared database. Only a member has a service.</summary>
    public required DatabasePlace Place { get; init; }

    /// <summary>Exchanges greetings.</summary>
    /// <exception cref="TransportException">The peer disconnected, or does not greet.</exception>
    public static async Task<Greeting> ExchangeAsync(
        IConnection connection, LocalGreeting self, Membership members, bool isAccepted,
        CancellationToken stop)
    {
        var own = new Membership.Party(self.Did, RandomSource.NextBytes(NonceBytes));
        await connection.SendAsync([self.Encode(own.Nonce, members.DatabaseId)], stop)
            .ConfigureAwait(false);
        var greeting = await ReceiveAsync(connection, Proto.Greeting.Parser, stop)
            .ConfigureAwait(false);
        if (!greeting.Refusal.IsEmpty)
        {
            throw new TransportException(
                $"{connection.RemoteAddress} refused the connection: {Show(greeting.Refusal)}");
        }

        var peer = new Membership.Party(connection.Peer, greeting.Nonce.ToByteArray());
        var terms = new ProofTerms(
            self, members.ForDatabase(greeting.Database.Span), own, peer, isAccepted);
        return await ProveAsync(connection, greeting, terms, stop).ConfigureAwait(false);
    }

    /// <summary>Tells the peer why its connection is ended now.</summary>
    /// <exception cref="TransportException">The peer disconnected before.</exception>
    public static ValueTask RefuseAsync(
        IConnection connection, string reason, CancellationToken stop) => connection.SendAsync(
        [new Proto.Greeting { Refusal = ByteString.CopyFromUtf8(reason) }.ToByteArray()],
        stop);

    /// <summary>Removes control characters, since a peer chose the text.</summary>
    public static string Show(ByteString text) =>
        new([.. text.ToStringUtf8().Where(c => !char.IsControl(c))]);

    /// <summary>Exchanges the proofs, and carries out the <see cref="Admission"/>.</summary>
    private static async Task<Greeting> ProveAsync(
        IConnection connection, Proto.Greeting greeting, ProofTerms terms,
        CancellationToken stop)
    {
        var (self, members, _, _, isAccepted) = terms;
        var address = AddressIn(greeting, connection);

        // Until the peer has this node's proof, it keeps its socket open, which tells its user.
        var origin = members.Rules.TrustsLoopback ? OriginOf(connection) : PeerOrigin.Remote;
        var proof = terms.CreateProof();
        var answers = isAccepted && members.ReadsProofFirst(greeting.Database.Span);
        if (!answers)
        {
            await connection.SendAsync([proof.ToByteArray()], stop).ConfigureAwait(false);
        }

        var received = await ReceiveAsync(connection, Proto.MembershipProof.Parser, stop)
            .ConfigureAwait(false);
        var place = members.Database is not { } database ? DatabasePlace.None : await database
            .CheckAsync(connection.Peer, greeting, received, members.IsForOtherDatabase, stop)
            .ConfigureAwait(false);
        var admission = terms.Decide(
            received, place, origin, isInvited: self.Guests?.Invites(connection.Peer) == true);
        var cause = admission.Cause;
        if (answers && terms.AnswerTo(cause, proof) is { } answer)
        {
            await connection.SendAsync([answer.ToByteArray()], stop).ConfigureAwait(false);
        }

        var isRefusedHere = answers && cause == RefusalCause.NotMember;
        if ((isRefusedHere || cause == RefusalCause.ByPeer)
            && received.ExplainsRefusal && self.Evidence is { } evidence)
        {
            await RefusalExchange.RunAsync(connection, evidence, isRefusedHere, stop)
                .ConfigureAwait(false);
        }

        var listen = isAccepted ? RemoteAddress.ListenAddressOf(address) : null;
        var problem = terms.ProblemOf(admission, received, listen ?? connection.RemoteAddress);
        if (admission.Standing == PeerStanding.Refused)
        {
            throw ProofTerms.Explain(cause, problem, place, connection.RemoteAddress);
        }

        var isMember = admission.Standing == PeerStanding.Member;
        return new(address, isMember)
        {
            Place = isMember ? place : place with { Service = null },
            ExpectsGuests = received.ExplainsRefusal,
            KnownMembers = self.KnownMembers is { } known && received.ListsMembers
                ? await ExchangeMembersAsync(connection, isMember, known, stop)
                    .ConfigureAwait(false)
                : null,
            Problem = problem,
            ClockOffset = received.TimeMs is > 0 and <= ProtocolLimits.TimeMax
                ? (long)received.TimeMs - self.Now()
                : null,
        };
    }

    private static PeerOrigin OriginOf(IConnection connection) =>
        HostAndPort.TryParse(connection.RemoteAddress) is not { IsOnLoopback: true }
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

    private static AkkaAddress AddressIn(Proto.Greeting greeting, IConnection connection)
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

    /// <summary>It is asked when the peer's proof has arrived. Null admits no guests.</summary>
    public IGuestList? Guests { get; init; }

    public long? Now() => Time?.GetUtcNow().ToUnixTimeMilliseconds();

    public byte[] Encode(byte[] nonce, byte[]? database = null) => new Proto.Greeting
    {
        ListenAddress = ByteString.CopyFromUtf8(ListenAddress),
        Nonce = ByteString.CopyFrom(nonce),
        Process = (uint)Process,
        Database = ByteString.CopyFrom(database ?? []),
    }.ToByteArray();
}
