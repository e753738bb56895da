using System.Globalization;
using System.Security.Cryptography;
using Org.BouncyCastle.Crypto.Generators;
using Org.BouncyCastle.Crypto.Parameters;

namespace Gossip.Mqtt.Access;

/// <summary>A hash in one of the formats that mosquitto_passwd writes. Thread-safe.</summary>
internal sealed class PasswordHash
{
    private const int Sha512Bytes = 64;

    /// <summary>It takes some seconds, so a client would time out with more.</summary>
    private const int IterationsMax = 10_000_000;

    /// <summary>Mosquitto uses 46 MiB and one pass.</summary>
    private const int Argon2KibMax = 256 * 1024;

    private const int Argon2PassesMax = 32;
    private const int Argon2LanesMax = 64;

#pragma warning disable RS0030 // This secret belongs to the process, not to a node.
    private static readonly byte[] ProcessKey = RandomNumberGenerator.GetBytes(Sha512Bytes);
#pragma warning restore RS0030

    private readonly byte[] _expected;
    private readonly Func<byte[], byte[]> _compute;

    /// <summary>A keyed digest of the right password, once a client has sent it.</summary>
    private volatile byte[]? _accepted;

    /// <summary>Whether a password was not recognized since the last verification.</summary>
    private volatile bool _hasMissed;

    public PasswordHash(string text, byte[] expected, Func<byte[], byte[]> compute)
    {
        Text = text;
        _expected = expected;
        _compute = compute;
    }

    public string Text { get; }

    /// <exception cref="FormatException">The message does not quote the text.</exception>
    public static PasswordHash Parse(string text) => text.Split('$') switch
    {
        ["", "6", var salt, var hash] => OfSha512(text, Decode(salt), Decode(hash, Sha512Bytes)),
        ["", "7", var count, var salt, var hash] => OfPbkdf2(
            text, ReadCost(count, "", 1, IterationsMax), Decode(salt), Decode(hash, Sha512Bytes)),
        ["", "argon2id", "v=19", var costs, var salt, var hash] =>
            OfArgon2(text, costs.Split(','), Decode(salt), Decode(hash)),
        ["", "6" or "7" or "argon2id", ..] => throw Damaged(),
        _ => throw new FormatException(
            "The password is not a hash that begins with $6$, $7$ or $argon2id$. To hash a file "
            + "that has only plain passwords, use mosquitto_passwd -U."),
    };

    /// <summary>
    /// Recognizes a password that has matched before, so that a reconnect need not wait. After a
    /// miss, it recognizes none until <see cref="Verify"/> has run. Otherwise, a client could try
    /// passwords without ever waiting for a hash.
    /// </summary>
    public bool TryAcceptAtOnce(byte[] password)
    {
        if (HasAccepted(password))
        {
            return !_hasMissed;
        }

        _hasMissed = true;
        return false;
    }

    /// <summary>It can take long. <see cref="HashQueue"/> calls it.</summary>
    public bool Verify(byte[] password)
    {
        // Another device of the same user can have sent the password while this one was waiting.
        var isRight = HasAccepted(password)
            || CryptographicOperations.FixedTimeEquals(_compute(password), _expected);
        if (isRight)
        {
            _accepted = DigestOf(password);
        }

        _hasMissed = false;
        return isRight;
    }

    private static PasswordHash OfSha512(string text, byte[] salt, byte[] hash) =>
        new(text, hash, password => SHA512.HashData([.. password, .. salt]));

    private static PasswordHash OfPbkdf2(string text, int iterations, byte[] salt, byte[] hash) =>
        new(text, hash, password => Rfc2898DeriveBytes.Pbkdf2(
            password, salt, iterations, HashAlgorithmName.SHA512, Sha512Bytes));

    private static PasswordHash OfArgon2(string text, string[] costs, byte[] salt, byte[] hash)
    {
        if (costs is not [var memory, var passes, var parallelism] || hash.Length < 16)
        {
            throw Damaged();
        }

        var lanes = ReadCost(parallelism, "p=", 1, Argon2LanesMax);
        var parameters = new Argon2Parameters.Builder(Argon2Parameters.Argon2id)
            .WithVersion(Argon2Parameters.Version13)
            .WithMemoryAsKB(ReadCost(memory, "m=", 8 * lanes, Argon2KibMax))
            .WithIterations(ReadCost(passes, "t=", 1, Argon2PassesMax))
            .WithParallelism(lanes)
            .WithSalt(salt)
            .Build();
        return new(text, hash, password =>
        {
            var generator = new Argon2BytesGenerator();
            generator.Init(parameters);
            var result = new byte[hash.Length];
            generator.GenerateBytes(password, result);
            return result;
        });
    }

    private static int ReadCost(string text, string prefix, int min, int max) =>
        text.StartsWith(prefix, StringComparison.Ordinal)
        && int.TryParse(text.AsSpan(prefix.Length), CultureInfo.InvariantCulture, out var cost)
        && cost >= min && cost <= max
            ? cost
            : throw new FormatException(
                $"A cost of the hash is not a number from {min} to {max}. Set the password again "
                + "with mosquitto_passwd.");

    /// <summary>Decodes Base64, which has no padding in the format of Argon2.</summary>
    private static byte[] Decode(string text, int? length = null)
    {
        var bytes = new byte[text.Length];
        var padded = text.PadRight((text.Length + 3) / 4 * 4, '=');
        return Convert.TryFromBase64String(padded, bytes, out var count)
            && count > 0 && count == (length ?? count)
                ? bytes[..count]
                : throw Damaged();
    }

    private static FormatException Damaged() =>
        new("The hash is incomplete or damaged. Set the password again with mosquitto_passwd.");

    private bool HasAccepted(byte[] password) => _accepted is { } accepted
        && CryptographicOperations.FixedTimeEquals(accepted, DigestOf(password));

    private byte[] DigestOf(byte[] password) =>
        HMACSHA512.HashData(ProcessKey, (byte[])[.. _expected, .. password]);
}
