using System.Security.Cryptography;

namespace Gossip.Actors.Storage.Keys;

/// <summary>
/// Reads and writes a key as PKCS#8 in PEM; with a passphrase it is encrypted, by standards that
/// other tools support too (openssl pkey).
/// </summary>
internal static class KeyPem
{
    private const string Encrypted = "-----BEGIN ENCRYPTED PRIVATE KEY-----";

    /// <summary>
    /// OWASP's value for PBKDF2 with SHA-256 (2023): 0.2 s for each guess, and once per start.
    /// </summary>
    private const int Iterations = 600_000;

    private static readonly PbeParameters Encryption =
        new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, Iterations);

    /// <exception cref="GossipException">passphrase-invalid.</exception>
    public static string Write(ECDsa key, Passphrase? passphrase) => passphrase switch
    {
        null => key.ExportPkcs8PrivateKeyPem(),
        { Problem: { } problem } => throw new GossipException("passphrase-invalid", problem),
        _ => key.ExportEncryptedPkcs8PrivateKeyPem(passphrase.Text, Encryption),
    };

    public static bool IsEncrypted(string pem) => pem.Contains(Encrypted, StringComparison.Ordinal);

    /// <summary>Reads a key; the path is used only in error messages.</summary>
    /// <exception cref="GossipException">
    /// key-invalid, key-locked, key-plain, key-passphrase-wrong: with what to do.
    /// </exception>
    public static P256Signer Read(string path, string pem, Passphrase? passphrase)
    {
        var isEncrypted = IsEncrypted(pem);
        if (isEncrypted && passphrase is null)
        {
            throw new GossipException(
                "key-locked",
                $"{path} is encrypted. Set key-passphrase-file to the file with its passphrase "
                + "(for gossip key: --passphrase-file), or set the variable "
                + "GOSSIP_KEY_PASSPHRASE.");
        }

        if (!isEncrypted && passphrase is not null && pem.Contains("PRIVATE KEY--",
            StringComparison.Ordinal))
        {
            throw new GossipException(
                "key-plain",
                $"{path} is not encrypted, although a passphrase is set. Run gossip key encrypt, "
                + "or remove the passphrase from the settings.");
        }

        var key = ECDsa.Create();
        try
        {
            string? problem = null;
            if (isEncrypted)
            {
                problem = Decrypt(key, pem, passphrase!);
            }
            else
            {
                key.ImportFromPem(pem);
            }

            return new P256Signer(key) { Warning = problem is null ? null : Advice(path, problem) };
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException
            or PlatformNotSupportedException or GossipException)
        {
            key.Dispose();
            throw isEncrypted && e is not GossipException
                ? Closed(path, passphrase!, e)
                : Invalid(path, e);
        }
    }

    /// <returns>Why the key should be encrypted again; null if it need not be.</returns>
    private static string? Decrypt(ECDsa key, string pem, Passphrase passphrase)
    {
        try
        {
            key.ImportFromEncryptedPem(pem, passphrase.Text);
            return passphrase.Problem;
        }
        catch (CryptographicException)
        {
            key.ImportFromEncryptedPem(pem, passphrase.TextWithByteOrderMark);
            return passphrase.Problem
                ?? "A byte order mark was read as part of the passphrase, so other tools cannot "
                    + "open the key.";
        }
    }

    private static string Advice(string path, string problem) =>
        $"{path} should be encrypted again. {problem} Keep the current passphrase in a file OLD, "
        + "write the new one to a file NEW, and run: gossip key encrypt"
        + ShellCommand.Option("--data", Path.GetDirectoryName(Path.GetFullPath(path))!)
        + " --passphrase-file OLD --new-passphrase-file NEW";

    private static GossipException Closed(string path, Passphrase passphrase, Exception why) => new(
        "key-passphrase-wrong",
        $"The passphrase does not open {path}. " + (passphrase.Problem
            ?? "Check the passphrase. If it is correct, the file is damaged: restore it from a "
                + "backup."),
        why);

    private static GossipException Invalid(string path, Exception why) => new(
        "key-invalid",
        $"{path} does not contain a P-256 private key in PEM format (PKCS#8): {why.Message} "
        + "Restore it from a backup, or delete it and create a new identity with gossip key new.",
        why);
}
