using System.Security.Cryptography;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.Actors.Remoting;

/// <summary>
/// Decides which peers are cluster members. A member's key is listed, or the peer proves the secret
/// that the operator gave to all members. The secret never travels: each side shows a keyed hash
/// over both keys and both nonces.
/// </summary>
/// <param name="keys">The listed keys.</param>
/// <param name="configured">The secret from the settings; null if there is none.</param>
/// <param name="isOpen">
/// Every peer on this machine is a member: for a node that listens on loopback alone, and has
/// neither of the above.
/// </param>
internal sealed class Membership(IReadOnlyCollection<Did> keys, byte[]? configured, bool isOpen)
{
    private const int DatabaseIdBytes = 16;

    private static readonly byte[] Tag = "gossip/member/1"u8.ToArray();

    /// <summary>Whether connections with all other peers are refused.</summary>
    public bool IsRequired { get; init; }

    /// <summary>Finds the peers that are accepted as guests; null without admit-invited.</summary>
    public Func<Did, bool>? IsInvited { get; set; }

    /// <summary>Null unless this node has a seat in a shared database.</summary>
    public ISeatAdmission? Seats { get; init; }

    /// <summary>
    /// Identifies the shared database, and is empty without one. It comes from the stored secret,
    /// so that every copy has the id of its original, also one that an earlier release has made.
    /// </summary>
    public byte[] DatabaseId => Seats is null
        ? []
        : HMACSHA256.HashData(Seats.Secret, "gossip/database/1"u8)[..DatabaseIdBytes];

    /// <summary>Whether these are the rules for a peer that uses another database.</summary>
    public bool IsForOtherDatabase { get; private init; }

    public bool HasSecret => Secret is not null;

    /// <summary>Whether this node has just created the secret, so that no peer has it.</summary>
    public bool IsSecretNew { get; private init; }

    private byte[]? Secret => configured ?? (IsForOtherDatabase ? null : Seats?.Secret);

    /// <exception cref="GossipException">member-secret: it cannot be used.</exception>
    public static Membership Of(GossipOptions options, ISeatAdmission? seats = null)
    {
        var isNew = MemberSecret.CreateIfMissing(options.MemberSecretFile);
        return new(options.Members, MemberSecret.Of(options), options.TrustsLoopback)
        {
            Seats = seats,
            IsRequired = options.MembersOnly,
            IsSecretNew = isNew,
        };
    }

    /// <summary>
    /// Returns the rules for a peer that has presented a database's id, or none. A dump contains
    /// the keys and the stored secret, so only a configured secret admits another database.
    /// </summary>
    public Membership ForDatabase(ReadOnlySpan<byte> id) =>
        Seats is null || id.IsEmpty || id.SequenceEqual(DatabaseId)
            ? this
            : new([], configured, isOpen: false)
            {
                Seats = Seats,
                IsRequired = true,
                IsForOtherDatabase = true,
            };

    /// <summary>Explains why a proof was not accepted; null if neither side needs a secret.
    /// </summary>
    public PeerProblemKind? MismatchWith(ReadOnlySpan<byte> proof) =>
        HasSecret && proof.IsEmpty ? PeerProblemKind.PeerHasNoSecret
        : HasSecret ? PeerProblemKind.DifferentSecret
        : proof.IsEmpty && !IsForOtherDatabase ? null
        : PeerProblemKind.NoOwnSecret;

    /// <summary>Computes what a prover shows to a verifier; empty without a secret.</summary>
    public byte[] Prove(Party prover, Party verifier) => Secret is not { } secret
        ? []
        : HMACSHA256.HashData(secret, (byte[])
            [.. Tag, .. prover.Did.Key, .. verifier.Did.Key, .. prover.Nonce, .. verifier.Nonce]);

    /// <param name="peer">The other side of a connection.</param>
    /// <param name="self">This side.</param>
    /// <param name="remoteAddress">Where its socket is, or which address was dialled.</param>
    /// <param name="proof">The proof that the peer sent.</param>
    public bool Includes(
        Party peer, Party self, string remoteAddress, ReadOnlySpan<byte> proof) =>
        (isOpen && IsOnLoopback(remoteAddress))
        || keys.Contains(peer.Did)
        || (HasSecret && CryptographicOperations.FixedTimeEquals(Prove(peer, self), proof));

    /// <summary>
    /// Whether an address is on loopback. No other machine can connect to such a listener; of an
    /// accepted connection it proves nothing alone, since it may be forwarded.
    /// </summary>
    private static bool IsOnLoopback(string? address) =>
        address is not null && Address.Parse(address).IsOnLoopback;

    /// <summary>One side of a connection: its proven key, and random bytes that it drew.</summary>
    public readonly record struct Party(Did Did, byte[] Nonce);
}
