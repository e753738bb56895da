using Npgsql;

namespace Gossip.Actors.Api.Options;

/// <summary>
/// Gives the TLS settings of a URL the meaning that they have in libpq. With the same settings,
/// Npgsql would verify less, and would not say so.
/// </summary>
/// <param name="variable">Reads an environment variable.</param>
internal sealed class PostgresTls(Func<string, string?> variable)
{
    /// <summary>The value of sslrootcert that stands for the authorities of the system.</summary>
    private const string SystemAuthorities = "system";

    /// <summary>
    /// The variables that libpq reads and Npgsql does not, their parameters, and the values that
    /// add a check. Only those apply, because a variable may be meant for another program.
    /// </summary>
    private static readonly (string Variable, string Key, string[] Strict)[] Defaults =
    [
        ("PGSSLMODE", "sslmode", ["require", "verify-ca", "verify-full"]),
        ("PGCHANNELBINDING", "channel_binding", ["require"]),
    ];

    /// <summary>The other values that libpq accepts in such variables.</summary>
    private static readonly string[] Lenient = ["disable", "allow", "prefer"];

    /// <summary>The variables that make libpq stricter, and have no equivalent in Npgsql.</summary>
    private static readonly string[] Unsupported =
        ["PGSSLCRL", "PGSSLCRLDIR", "PGSSLMINPROTOCOLVERSION", "PGREQUIRESSL"];

    public static PostgresTls OfProcess { get; } = new(Environment.GetEnvironmentVariable);

    /// <summary>The file of authorities that both libpq and Npgsql use by default.</summary>
    private string? DefaultRootFile =>
        Read("PGSSLROOTCERT")
        ?? (OperatingSystem.IsWindows() ? RootFileIn("APPDATA", "postgresql")
            : RootFileIn("HOME", ".postgresql"));

    /// <summary>Whether all hosts are Unix sockets, on which libpq ignores TLS settings.</summary>
    public static bool IsUnixSocket(string? hosts) =>
        hosts?.Split(',').All(host => host is ['/' or '@', ..]) == true;

    /// <summary>The parameters that the environment gives to a URL that lacks them.</summary>
    public IEnumerable<(string Key, string Value)> DefaultParameters() =>
        from setting in Defaults
        let value = Read(setting.Variable)
        where value is not null && setting.Strict.Contains(value)
        select (setting.Key, value);

    /// <summary>Turns on the verification that a URL's root certificate implies.</summary>
    public void ApplyRootCertificate(NpgsqlConnectionStringBuilder settings)
    {
        if (settings is { RootCertificate: SystemAuthorities, SslMode: not SslMode.Disable })
        {
            (settings.RootCertificate, settings.SslMode) = (null, SslMode.VerifyFull);
        }
        else if (settings.SslMode == SslMode.Require
            && File.Exists(settings.RootCertificate ?? DefaultRootFile))
        {
            settings.SslMode = SslMode.VerifyCA;
        }
    }

    /// <summary>
    /// Refuses a valid connection string with which the server would not be verified at all,
    /// although a check was asked for. Whoever intercepts the connection would get the data.
    /// </summary>
    public string? RefusalOf(string database)
    {
        var settings = PostgresConnectionString.Parse(database, this);
        return settings.SslMode is SslMode.VerifyCA or SslMode.VerifyFull
            || WarningsOf(settings).FirstOrDefault() is not { } missing
            ? null
            : $"{missing} To connect without a check, remove that certificate or variable";
    }

    /// <summary>Lists the checks that were asked for and do not take place.</summary>
    public IEnumerable<string> WarningsOf(NpgsqlConnectionStringBuilder settings)
    {
        if (IsUnixSocket(settings.Host) || settings.SslMode == SslMode.Disable)
        {
            yield break;
        }

        if (settings.SslMode is not (SslMode.VerifyCA or SslMode.VerifyFull)
            && (settings.RootCertificate ?? Read("PGSSLROOTCERT")) is not null)
        {
            yield return "has a root certificate, but the server's certificate is not verified. "
                + "Set sslmode=verify-full, and check that the root certificate's file exists.";
        }

        foreach (var (name, _, strict) in Defaults)
        {
            if (Read(name) is { } value && !strict.Contains(value) && !Lenient.Contains(value))
            {
                yield return $"is not affected by the variable {name}, whose value is not valid.";
            }
        }

        foreach (var name in Unsupported.Where(name => Read(name) is not null))
        {
            yield return $"is not affected by the variable {name}, which Npgsql does not support.";
        }
    }

    private string? RootFileIn(string home, string folder) =>
        Read(home) is { } path ? Path.Combine(path, folder, "root.crt") : null;

    private string? Read(string name) => variable(name) is { Length: > 0 } value ? value : null;
}
