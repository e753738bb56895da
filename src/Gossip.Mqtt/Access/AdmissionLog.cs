using Microsoft.Extensions.Logging;

namespace Gossip.Mqtt.Access;

/// <summary>The log messages about a listener's options and files for access.</summary>
internal static partial class AdmissionLog
{
    [LoggerMessage(1070, LogLevel.Information, "The MQTT listener has reloaded {path}.")]
    public static partial void Reloaded(this ILogger logger, string path);

    [LoggerMessage(1071, LogLevel.Warning,
        "Passwords and messages travel unencrypted to {address}, because mqtt.allow-plaintext is "
        + "set. Whoever can read that traffic gets them.")]
    public static partial void PasswordsUnencrypted(this ILogger logger, string address);

    [LoggerMessage(1074, LogLevel.Warning,
        "A file of the MQTT listener probably has a mistake. {detail}")]
    public static partial void LineDoubtful(this ILogger logger, string detail);

    [LoggerMessage(1075, LogLevel.Warning, "{risk}")]
    public static partial void AddressWeakened(this ILogger logger, string risk);
}
