namespace Gossip.Host.Configuration;

/// <summary>Names of the environment variables that begin with GOSSIP_ but are not settings.
/// </summary>
internal static class EnvironmentNames
{
    public const string Api = "GOSSIP_API";
    public const string Token = "GOSSIP_TOKEN";
    public const string TokenFile = "GOSSIP_TOKEN_FILE";
    public const string Authority = "GOSSIP_CA";

    /// <summary>The shared database that a command reads instead of asking a node.</summary>
    public const string Database = "GOSSIP_API_DATABASE";

    /// <summary>The configuration file of a command that has no <c>--config</c>.</summary>
    public const string Config = "GOSSIP_CONFIG";

    /// <summary>Variable with the passphrase, which no settings file or flag may hold.</summary>
    public const string Passphrase = "GOSSIP_KEY_PASSPHRASE";

    /// <summary>Value of an environment variable; null when it is not set or empty.</summary>
    public static string? Read(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
