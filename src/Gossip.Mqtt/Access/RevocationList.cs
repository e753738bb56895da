using System.Formats.Asn1;
using Org.BouncyCastle.Asn1.Pkcs;
using Org.BouncyCastle.Asn1.X509;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Engines;
using Org.BouncyCastle.Crypto.Operators;
using Org.BouncyCastle.Crypto.Signers;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.X509;
using Asn1Sequence = Org.BouncyCastle.Asn1.Asn1Sequence;

namespace Gossip.Mqtt.Access;

/// <summary>
/// One authority's list of revoked certificates (RFC 5280, section 5.1). The framework cannot
/// verify one, and Bouncy Castle's class takes 2 kB for each entry, so the entries stay encoded.
/// </summary>
internal sealed class RevocationList
{
    private const AsnEncodingRules Rules = AsnEncodingRules.BER;

    private static readonly Asn1Tag ExtensionsTag = new(TagClass.ContextSpecific, 0, true);

    private readonly ReadOnlyMemory<byte> _signed;
    private readonly AlgorithmIdentifier _algorithm;
    private readonly byte[] _signature;
    private readonly X509Name _issuer;
    private readonly ReadOnlyMemory<byte> _entries;
    private readonly OffsetIndex _serials;

    public RevocationList(ReadOnlyMemory<byte> encoded)
    {
        var list = new AsnReader(encoded, Rules).ReadSequence();
        _signed = list.PeekEncodedValue();
        var fields = list.ReadSequence();
        list.ReadSequence(); // The signed fields repeat this algorithm.
        _signature = list.ReadBitString(out _);
        if (IsNext(fields, Asn1Tag.Integer))
        {
            fields.ReadInteger(); // The version.
        }

        _algorithm = AlgorithmIdentifier.GetInstance(fields.ReadEncodedValue().ToArray());
        _issuer = X509Name.GetInstance(fields.ReadEncodedValue().ToArray());
        TryReadTime(fields); // A list counts before its date too, because clocks can differ.
        ExpiresAt = TryReadTime(fields) ?? DateTimeOffset.MaxValue;
        if (IsNext(fields, Asn1Tag.Sequence))
        {
            _entries = fields.PeekContentBytes();
            fields.ReadSequence();
        }

        _serials = new(ListSerials());
        Scope = new(fields.HasData ? ReadExtensions(fields) : null);
    }

    public DateTimeOffset ExpiresAt { get; }

    public RevocationScope Scope { get; }

    public string Issuer => $"{_issuer}";

    public bool Contains(byte[] serial) => _serials.Find(OffsetIndex.HashOf(serial))
        .Any(offset => ReadSerial(offset, out _).SequenceEqual(serial));

    /// <summary>Whether the list claims to come from the subject of a certificate.</summary>
    public bool Names(byte[] authority) =>
        _issuer.Equivalent(new X509Certificate(authority).SubjectDN, inOrder: true);

    public bool IsSignedBy(byte[] authority)
    {
        try
        {
            return Names(authority) && Verify(new X509Certificate(authority).GetPublicKey());
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The key is of another kind than the signature, or the parser rejects the certificate.
            return false;
        }
    }

    private static bool IsNext(AsnReader fields, Asn1Tag tag) =>
        fields.HasData && fields.PeekTag() == tag;

    private static DateTimeOffset? TryReadTime(AsnReader fields) =>
        IsNext(fields, Asn1Tag.UtcTime) ? fields.ReadUtcTime()
        : IsNext(fields, Asn1Tag.GeneralizedTime) ? fields.ReadGeneralizedTime()
        : null;

    private static X509Extensions ReadExtensions(AsnReader fields)
    {
        var encoded = fields.ReadSequence(ExtensionsTag).ReadEncodedValue().ToArray();
        return X509Extensions.GetInstance(Asn1Sequence.GetInstance(encoded));
    }

    private IEnumerable<(int Hash, int Offset)> ListSerials()
    {
        for (var offset = 0; offset < _entries.Length;)
        {
            var hash = OffsetIndex.HashOf(ReadSerial(offset, out var entryBytes));
            yield return (hash, offset);
            offset += entryBytes;
        }
    }

    /// <summary>Each number has only one encoding, so its bytes can be compared.</summary>
    private ReadOnlySpan<byte> ReadSerial(int offset, out int entryBytes)
    {
        var entry = _entries.Span[offset..];
        AsnDecoder.ReadSequence(entry, Rules, out var start, out var length, out entryBytes);
        return AsnDecoder.ReadIntegerBytes(entry.Slice(start, length), Rules, out _);
    }

    private bool Verify(AsymmetricKeyParameter key)
    {
        if (_algorithm.Algorithm.Equals(PkcsObjectIdentifiers.IdRsassaPss))
        {
            return VerifyPss(key);
        }

        var calculator = new Asn1VerifierFactory(_algorithm, key).CreateCalculator();
        using (calculator.Stream)
        {
            calculator.Stream.Write(_signed.Span);
        }

        return calculator.GetResult().IsVerified(_signature);
    }

    /// <summary>The general verifier assumes a salt that is as long as the digest.</summary>
    private bool VerifyPss(AsymmetricKeyParameter key)
    {
        var parameters = RsassaPssParameters.GetInstance(_algorithm.Parameters);
        var mask = AlgorithmIdentifier.GetInstance(parameters.MaskGenAlgorithm.Parameters);
        var verifier = new PssSigner(
            new RsaEngine(), DigestUtilities.GetDigest(parameters.HashAlgorithm.Algorithm),
            DigestUtilities.GetDigest(mask.Algorithm), parameters.SaltLength.IntValueExact);
        verifier.Init(forSigning: false, key);
        verifier.BlockUpdate(_signed.Span);
        return verifier.VerifySignature(_signature);
    }
}
