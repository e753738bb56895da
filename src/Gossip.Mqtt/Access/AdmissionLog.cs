using Microsoft.Extensions.Logging;

namespace Gossip.Mqtt.Access;

/// <summary>The log messages about a listener's options and files for access.</summary>
internal static partial class AdmissionLog
{
    public const string AuthorityUnusedText =
        "No client certificate is checked, although mqtt.client-authority is set. To require "
        + "certificates, set mqtt.client-certificate and use mqtts:// or wss://.";

    [LoggerMessage(1070, LogLevel.Information, "The MQTT listener has reloaded {path}.")]
    public static partial void Reloaded(this ILogger logger, string path);

    [LoggerMessage(1071, LogLevel.Warning,
        "Passwords and messages travel unencrypted to {address}, because mqtt.allow-plaintext is "
        + "set. Whoever can read that traffic gets them.")]
    public static partial void PasswordsUnencrypted(this ILogger logger, string address);

    [LoggerMessage(1072, LogLevel.Warning,
        "Nothing verifies user names at {address}, so a client gets the rights of any user in the "
        + "ACL file by sending that name. To prevent this, set mqtt.password-file.")]
    public static partial void UserNamesUnverified(this ILogger logger, string address);

    [LoggerMessage(1073, LogLevel.Warning, AuthorityUnusedText)]
    public static partial void AuthorityUnused(this ILogger logger);

    [LoggerMessage(1074, LogLevel.Warning,
        "A file of the MQTT listener probably has a mistake. {detail}")]
    public static partial void LineDoubtful(this ILogger logger, string detail);

    [LoggerMessage(1075, LogLevel.Warning, "{risk}")]
    public static partial void AddressWeakened(this ILogger logger, string risk);
}
