using System.Text;

namespace Gossip.Actors.Keys;

/// <summary>
/// Passphrase of an encrypted key. Never shown: neither its text nor JSON contains it.
/// </summary>
public sealed class Passphrase
{
    /// <summary>Fewest characters; shorter ones are guessed in hours.</summary>
    public const int LengthMin = 12;

    /// <summary>Most characters; more add no security.</summary>
    public const int LengthMax = 1024;

    private readonly string _text;

    /// <summary>A byte order mark at the start of the text is not part of the passphrase.</summary>
    /// <exception cref="GossipException">passphrase-invalid: too short, or too long.</exception>
    public Passphrase(string text)
    {
        _text = text.TrimStart(PrivateFile.ByteOrderMark);
        if (text.Length < LengthMin || _text.Length > LengthMax)
        {
            throw new GossipException("passphrase-invalid", LengthProblem);
        }

        TextWithByteOrderMark = text.Length > _text.Length
            ? text
            : PrivateFile.ByteOrderMark + text;
    }

    internal ReadOnlySpan<char> Text => _text;

    /// <summary>What releases up to 50a6274 encrypted with if the file had a byte order mark.
    /// </summary>
    internal string TextWithByteOrderMark { get; }

    /// <summary>
    /// Why no key may be encrypted with this passphrase; null if one may. It still opens a key that
    /// an earlier release encrypted with it. Decoding turns all invalid bytes into U+FFFD, and the
    /// key derivation ignores zeros at the end, so other passphrases would open the key too.
    /// </summary>
    internal string? Problem =>
        _text.EnumerateRunes().Any(rune => rune == Rune.ReplacementChar || rune.Value == 0)
            ? "The passphrase is not valid UTF-8 text, so different passphrases could open the "
                + "same key. Save it as UTF-8."
        : _text.Length < LengthMin ? LengthProblem
        : null;

    private string LengthProblem =>
        $"A passphrase must have {LengthMin} to {LengthMax} characters, not {_text.Length}. To "
        + "generate one, run: openssl rand -base64 32";

    /// <summary>Reads the first line of a file that only its owner may read.</summary>
    /// <exception cref="GossipException">passphrase-…: with what to do.</exception>
    public static Passphrase FromFile(string path)
    {
        try
        {
            var text = PrivateFile.ReadVerbatim(path, 4 * LengthMax);
            var end = text.AsSpan().IndexOfAny('\r', '\n');
            return new(end < 0 ? text : text[..end]);
        }
        catch (FileExposedException e)
        {
            throw new GossipException(
                "passphrase-exposed",
                $"{e.Message} If someone may have read it, choose another passphrase.",
                e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new GossipException(
                "passphrase-unreadable",
                $"The passphrase in {path} cannot be read: {e.Message} Specify a file with mode "
                + "0600 that has the passphrase in its first line.",
                e);
        }
    }

    public override string ToString() => "(a passphrase)";
}
