namespace Gossip.Actors.Api.Options;

/// <summary>The text of a member secret, which is the same in a file and in a setting.</summary>
internal static class SecretText
{
    public const string Form = "Base64 text of at least 16 bytes";
    public const string HowToCreate = "To create a secret, run: openssl rand -base64 32";

    /// <summary>Stands for the secret wherever settings are shown.</summary>
    public const string Hidden = "***";

    /// <summary>128 bits cannot be guessed.</summary>
    private const int BytesMin = 16;

    /// <summary>Returns null unless the text has the <see cref="Form"/> of a secret.</summary>
    public static byte[]? TryDecode(string text)
    {
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text.Trim(), bytes, out var count) && count >= BytesMin
            ? bytes[..count]
            : null;
    }
}
