using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Gossip.Actors.Keys;

/// <summary>Signs with this node's key, and verifies signatures. ECDSA P-256.</summary>
/// <remarks>
/// The BCL does not say that its key objects may be shared between threads, so each is used by one
/// at a time. Of each author's key there are as many objects as were needed at once.
/// </remarks>
public sealed class P256Signer : ISigner, IDisposable
{
    /// <summary>
    /// Authors whose keys are cached (about 1 KiB each): preparing one takes five times as long as
    /// the verification itself.
    /// </summary>
    private const int AuthorsMax = 4096;

    private const string P256Oid = "1.2.840.10045.3.1.7";

    private readonly ECDsa _key;
    private readonly Hash _secret;
    private readonly int _authorsMax;
    private readonly Lock _signing = new();
    private readonly ConcurrentDictionary<Did, AuthorKey> _authors = new();

    /// <summary>Uses a key and disposes of it.</summary>
    /// <exception cref="GossipException">key-invalid: not a P-256 private key.</exception>
    public P256Signer(ECDsa key)
        : this(key, AuthorsMax)
    {
    }

    internal P256Signer(ECDsa key, int authorsMax)
    {
        _authorsMax = authorsMax;
        var open = Open(key);
        Self = Did.FromKey(P256.Compress(open.Q));
        _secret = Hash.Of("gossip/node-secret/1", open.D);
        _key = key;
    }

    public Did Self { get; }

    /// <summary>What should be done about the file that the key was read from, or null.</summary>
    public string? Warning { get; internal init; }

    internal int AuthorsReady => _authors.Count;

    public static P256Signer Generate() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    public byte[] Sign(EntryId id)
    {
        using var _ = CpuProfile.Measure(Stage.Sign);
        var digest = Digest(id);
        lock (_signing)
        {
            return _key.SignHash(digest, DSASignatureFormat.IeeeP1363FixedFieldConcatenation);
        }
    }

    public bool Verify(Did author, EntryId id, ReadOnlySpan<byte> signature)
    {
        using var _ = CpuProfile.Measure(Stage.Verify);
        return signature.Length == SignedHeader.SignatureBytes
            && Find(author) is { } key
            && key.Verify(Digest(id), signature);
    }

    /// <summary>Uses the cores that are free: signatures are most of a catch-up.</summary>
    public void VerifyEach<T>(T[] items, Action<T> verify) => Parallel.ForEach(
        items, new() { TaskScheduler = TaskScheduler.Default }, verify);

    Hash ISigner.DeriveSecret() => _secret;

    public void Dispose() => _key.Dispose();

    /// <summary>A copy of the key, for the transport's certificate.</summary>
    internal ECDsa CopyKey() => ECDsa.Create(_key.ExportParameters(true));

    internal string ToPem(Passphrase? passphrase) => KeyPem.Write(_key, passphrase);

    /// <summary>Checks that the key is a private one, on P-256, by exporting it.</summary>
    private static ECParameters Open(ECDsa key)
    {
        try
        {
            var open = key.ExportParameters(includePrivateParameters: true);
            return open.Curve.IsNamed && open.Curve.Oid.Value == P256Oid
                ? open
                : throw new CryptographicException("The key uses another curve.");
        }
        catch (CryptographicException e)
        {
            throw new GossipException(
                "key-invalid", $"A node key must be a P-256 private key: {e.Message}", e);
        }
    }

    private static byte[] Digest(EntryId id)
    {
        Span<byte> bytes = stackalloc byte[Hash.Bytes];
        id.Hash.Write(bytes);
        return Hash.Of("gossip/signature/1", bytes).ToArray();
    }

    /// <summary>
    /// Returns an author's key; null when it is no point of the curve, so that no signature is
    /// valid.
    /// </summary>
    private AuthorKey? Find(Did author)
    {
        if (_authors.TryGetValue(author, out var known) || AuthorKey.Of(author) is not { } made)
        {
            return known;
        }

        if (_authors.Count >= _authorsMax)
        {
            // Those that still write are soon there again.
            _authors.Clear();
        }

        return _authors[author] = made;
    }

    /// <summary>
    /// Cached key of an author. Left to the GC, since a verification may still use a dropped one.
    /// </summary>
    private sealed class AuthorKey(ECParameters parameters)
    {
        private readonly ConcurrentStack<ECDsa> _idle = new([ECDsa.Create(parameters)]);

        public static AuthorKey? Of(Did author) =>
            P256.TryDecompress(author.Key, out var point)
                ? new(new() { Curve = ECCurve.NamedCurves.nistP256, Q = point })
                : null;

        public bool Verify(byte[] digest, ReadOnlySpan<byte> signature)
        {
            var key = _idle.TryPop(out var idle) ? idle : ECDsa.Create(parameters);
            var isValid = key.VerifyHash(
                digest, signature, DSASignatureFormat.IeeeP1363FixedFieldConcatenation);
            _idle.Push(key);
            return isValid;
        }
    }
}
