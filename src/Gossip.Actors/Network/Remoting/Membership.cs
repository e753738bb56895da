using System.Security.Cryptography;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Holds the settings for an <see cref="Admission"/>, and proves the secret that the operator gave
/// to all members. The secret never travels: each side shows a keyed hash over both keys and both
/// nonces.
/// </summary>
/// <param name="keys">The listed keys.</param>
/// <param name="configured">The secret from the settings; null if there is none.</param>
/// <param name="isOpen">See <see cref="GossipOptions.TrustsLoopback"/>.</param>
internal sealed class Membership(IReadOnlyCollection<Did> keys, byte[]? configured, bool isOpen)
{
    private const int DatabaseIdBytes = 16;

    private static readonly byte[] Tag = "gossip/member/1"u8.ToArray();

    /// <summary>Whether connections with all other peers are refused.</summary>
    public bool IsRequired { get; init; }

    /// <inheritdoc cref="GossipOptions.HasGuests"/>
    public bool ExpectsGuests { get; init; }

    public bool IsHub { get; init; }

    /// <inheritdoc cref="GossipOptions.HubsOfSite"/>
    public IReadOnlyCollection<Did>? Hubs { get; init; }

    /// <summary>Null unless this node has a seat in a shared database.</summary>
    public IDatabaseAdmission? Database { get; init; }

    /// <summary>
    /// Identifies the shared database, and is empty without one. It comes from the stored secret,
    /// so that every copy has the id of its original, also one that an earlier release has made.
    /// </summary>
    public byte[] DatabaseId => Database is null
        ? []
        : HMACSHA256.HashData(Database.Secret, "gossip/database/1"u8)[..DatabaseIdBytes];

    /// <summary>Whether these are the rules for a peer that uses another database.</summary>
    public bool IsForOtherDatabase { get; private init; }

    public bool HasSecret => Secret is not null;

    public AdmissionRules Rules => new()
    {
        MembersOnly = IsRequired,
        Members = keys,
        HasSecret = HasSecret,
        TrustsLoopback = isOpen,
        ExpectsGuests = ExpectsGuests,
        IsHub = IsHub,
        Hubs = Hubs,
    };

    private byte[]? Secret => configured ?? (IsForOtherDatabase ? null : Database?.Secret);

    /// <exception cref="GossipException">member-secret: it cannot be used.</exception>
    public static Membership Of(GossipOptions options, IDatabaseAdmission? database = null) =>
        new(options.Members, MemberSecret.Of(options), options.TrustsLoopback)
        {
            Database = database,
            IsRequired = options.MembersOnly,
            ExpectsGuests = options.HasGuests,
            IsHub = options.Preset == GossipPreset.Hub,
            Hubs = options.HubsOfSite,
        };

    /// <summary>
    /// Returns the rules for a peer that has presented a database's id, or none. A dump contains
    /// the stored secret, so only a configured one counts with another database.
    /// </summary>
    public Membership ForDatabase(ReadOnlySpan<byte> id) =>
        Database is null || id.IsEmpty || id.SequenceEqual(DatabaseId)
            ? this
            : new(keys, configured, isOpen) { Database = Database, IsForOtherDatabase = true };

    /// <summary>
    /// Whether this node reads the proof of a peer that has dialed it before it sends its own, so
    /// that it can answer with a refusal instead.
    /// </summary>
    public bool ReadsProofFirst(ReadOnlySpan<byte> databaseId) =>
        IsRequired || (Database is not null && !databaseId.IsEmpty);

    /// <summary>Computes what a prover shows to a verifier; empty without a secret.</summary>
    public byte[] Prove(Party prover, Party verifier) => Secret is not { } secret
        ? []
        : HMACSHA256.HashData(secret, (byte[])
            [.. Tag, .. prover.Did.Key, .. verifier.Did.Key, .. prover.Nonce, .. verifier.Nonce]);

    public SecretProof Verify(Party prover, Party verifier, ReadOnlySpan<byte> proof) =>
        proof.IsEmpty ? SecretProof.None
        : CryptographicOperations.FixedTimeEquals(Prove(prover, verifier), proof)
            ? SecretProof.Valid
        : SecretProof.Wrong;

    /// <summary>One side of a connection: its proven key, and random bytes that it drew.</summary>
    public readonly record struct Party(Did Did, byte[] Nonce);
}
