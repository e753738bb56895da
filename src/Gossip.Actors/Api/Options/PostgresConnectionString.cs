using System.Data.Common;
using System.Text.RegularExpressions;
using Npgsql;

namespace Gossip.Actors.Api.Options;

/// <summary>
/// Reads the address of a PostgreSQL database: a connection string of Npgsql, or a URL of libpq
/// such as <c>postgres://user@host:5432/database?sslmode=verify-full</c>. Npgsql does not read
/// URLs, although they are the form in which most hosting services provide a database.
/// </summary>
/// <remarks>No error quotes a value, because it may be a password.</remarks>
internal static partial class PostgresConnectionString
{
    private const string Expected = "must be a PostgreSQL connection string, such as "
        + "Host=…;Database=…;Username=…, or a URL, such as postgres://USER@HOST/DATABASE";

    private const string HasPassword = "must not contain a password; set PGPASSWORD, or add "
        + "Passfile=FILE and write the line host:port:database:user:password into that file";

    private const string WrongSeparator = "must separate its keys with semicolons, as in "
        + "Host=…;Database=…, or begin the parameters of a URL with ?";

    private const string NoHost = "must specify the server with Host=…";

    private const string Empty = "the connection string is empty, but " + NoHost;

    private const string HiddenError = "has an unknown key or an invalid value, which is not shown "
        + "because it may be part of the password; put quotes around a password with a semicolon";

    private const string TargetSession = "Target Session Attributes";

    /// <summary>Where an exception has the key that its message names.</summary>
    private const string RefusedKey = nameof(RefusedKey);

    /// <summary>The parameters of libpq that have another name in Npgsql.</summary>
    private static readonly Dictionary<string, string> Names = new(StringComparer.OrdinalIgnoreCase)
    {
        ["user"] = "Username",
        ["dbname"] = "Database",
        ["connect_timeout"] = "Timeout",
        ["application_name"] = "Application Name",
        ["channel_binding"] = "Channel Binding",
        ["sslrootcert"] = "Root Certificate",
        ["sslcert"] = "SSL Certificate",
        ["target_session_attrs"] = TargetSession,
    };

    /// <summary>Returns why a setting cannot have this value, or null if it can.</summary>
    public static string? RefusalOf(string text)
    {
        try
        {
            // Checked first: the rest of a password with a semicolon would be named as a key.
            return PairsOf(text).Any(IsPassword) ? HasPassword
                : Parse(text) switch
                {
                    { Password: not null } => HasPassword,
                    { Host: null or "" } => string.IsNullOrWhiteSpace(text) ? Empty : NoHost,
                    _ => null,
                };
        }
        catch (ArgumentException e)
        {
            return e.Message;
        }
    }

    /// <summary>As <see cref="RefusalOf"/>, for a setting that may contain a password.</summary>
    public static string? RefusalWithPassword(string text)
    {
        try
        {
            return string.IsNullOrWhiteSpace(text) ? Empty
                : Parse(text).Host is null or "" ? NoHost
                : null;
        }
        catch (ArgumentException e)
        {
            return MayHaveSecret().IsMatch(text)
                && (e.Data[RefusedKey] is not string key || MayContinuePassword(text, key))
                ? HiddenError
                : e.Message;
        }
    }

    /// <summary>Returns a text that can be shown. It keeps only the server and the names.</summary>
    public static string WithoutSecrets(string text)
    {
        if (!MayHaveSecret().IsMatch(text))
        {
            return text;
        }

        if (RefusalWithPassword(text) is not null)
        {
            return "***";
        }

        var settings = Parse(text);
        return $"Host={settings.Host};Port={settings.Port};Database={settings.Database};"
            + $"Username={settings.Username};Password=***";
    }

    /// <exception cref="ArgumentException">The text is neither form, or a key is wrong.</exception>
    public static NpgsqlConnectionStringBuilder Parse(string text) =>
        Parse(text, PostgresTls.OfProcess);

    /// <summary>As above, in a given environment.</summary>
    public static NpgsqlConnectionStringBuilder Parse(string text, PostgresTls tls)
    {
        var pairs = PairsOf(text);
        var settings = SettingsOf(pairs);
        if (UrlOf(text) is not null && !PostgresTls.IsUnixSocket(settings.Host))
        {
            // A later pair replaces an earlier one.
            settings = SettingsOf([.. tls.DefaultParameters(), .. pairs]);
            tls.ApplyRootCertificate(settings);
        }

        return settings;
    }

    private static NpgsqlConnectionStringBuilder SettingsOf(List<(string Key, string Value)> pairs)
    {
        var settings = new NpgsqlConnectionStringBuilder();

        // libpq's "host=db password=…" is read as one host name, which errors would show.
        if (pairs.Any(pair => !IsPassword(pair) && PasswordInValue().IsMatch(pair.Value)))
        {
            throw new ArgumentException(WrongSeparator);
        }

        foreach (var (key, value) in pairs)
        {
            var name = Names.GetValueOrDefault(key, key);
            if (!settings.ContainsKey(name))
            {
                throw Refuse(key, $"has the key '{key}', which Npgsql does not know");
            }

            try
            {
                // libpq writes verify-full where Npgsql has VerifyFull.
                settings[name] = key.Equals("sslmode", StringComparison.OrdinalIgnoreCase)
                    ? value.Replace("-", "", StringComparison.Ordinal)
                    : value;
            }
            catch (ArgumentException)
            {
                throw Refuse(key, $"has an invalid value for '{key}'");
            }
        }

        // Npgsql refuses this key unless there are several hosts to choose from.
        if (settings.Host?.Contains(',', StringComparison.Ordinal) != true)
        {
            settings.Remove(TargetSession);
        }

        return settings;
    }

    private static ArgumentException Refuse(string key, string reason) =>
        new(reason) { Data = { [RefusedKey] = key } };

    /// <summary>
    /// A password with a separator is read as several pairs. Those follow the password's own key,
    /// or precede the @ of a URL.
    /// </summary>
    private static bool MayContinuePassword(string text, string key)
    {
        var index = text.LastIndexOf($"{key}=", StringComparison.OrdinalIgnoreCase);
        return !WellKnownKey().IsMatch(key)
            && (index < 0 || MayHaveSecret().IsMatch(key)
                || key.Contains(';', StringComparison.Ordinal)
                || PasswordKey().IsMatch(text[..index])
                || (UrlOf(text) is not null && text.IndexOf('@', index) >= 0));
    }

    private static bool IsPassword((string Key, string Value) pair) => pair.Value.Length > 0
        && pair.Key.ToUpperInvariant() is "PASSWORD" or "PWD" or "PSW";

    [GeneratedRegex(@"[\s,;&](password|pwd|psw)\s*=", RegexOptions.IgnoreCase)]
    private static partial Regex PasswordInValue();

    [GeneratedRegex(@"(password|pwd|psw)\s*=", RegexOptions.IgnoreCase)]
    private static partial Regex PasswordKey();

    /// <summary>Matches parameters of libpq and of other clients that providers put into URLs.
    /// </summary>
    [GeneratedRegex("^(keepalives(_idle|_interval|_count)?|schema|pgbouncer|sslmode|gssencmode)$")]
    private static partial Regex WellKnownKey();

    [GeneratedRegex(@"password|pwd|psw|://[^@]*:.*@", RegexOptions.IgnoreCase)]
    private static partial Regex MayHaveSecret();

    /// <summary>Returns a URL without its scheme, or null for a connection string.</summary>
    private static string? UrlOf(string text) =>
        text.Trim().Split("://", 2) is ["postgres" or "postgresql", var url] ? url : null;

    private static List<(string Key, string Value)> PairsOf(string text)
    {
        if (UrlOf(text) is { } url)
        {
            return PairsOfUrl(url);
        }

        try
        {
            var pairs = new DbConnectionStringBuilder { ConnectionString = text };
            return text.Split('=')[0].Contains("://", StringComparison.Ordinal)
                ? throw new ArgumentException(Expected)
                : [.. pairs.Keys.Cast<string>().Select(key => (key, $"{pairs[key]}"))];
        }
        catch (ArgumentException)
        {
            throw new ArgumentException(Expected);
        }
    }

    /// <summary><see cref="Uri"/> accepts neither several hosts nor an encoded folder.</summary>
    private static List<(string Key, string Value)> PairsOfUrl(string url)
    {
        // The rest of a password with a question mark would be read as parameters, and be shown.
        if (url.Split('/')[0].Split('@') is [var login, _, ..]
            && login.Contains('?', StringComparison.Ordinal))
        {
            throw new ArgumentException(
                "has a ? before its @; remove the password, or write an @ in a parameter as %40");
        }

        var (address, query) = Cut(url, '?');
        var at = address.LastIndexOf('@');
        var (user, password) = Cut(address[..Math.Max(at, 0)], ':');
        var (hosts, database) = Cut(address[(at + 1)..], '/');
        var colon = hosts.LastIndexOf(':');
        var hasOnePort =
            colon > hosts.LastIndexOf(']') && !hosts.Contains(',', StringComparison.Ordinal);
        var host = hasOnePort ? hosts[..colon] : hosts;
        (string Key, string Value)[] pairs =
        [
            ("user", user),
            ("password", password),
            ("host", host.Contains(',', StringComparison.Ordinal) ? host : host.Trim('[', ']')),
            ("port", hasOnePort ? hosts[(colon + 1)..] : ""),
            ("dbname", database),
            .. query.Split('&').Select(parameter => Cut(parameter, '=')),
        ];
        return
        [
            .. pairs.Where(pair => pair.Value.Length > 0)
                .Select(pair => (pair.Key, Uri.UnescapeDataString(pair.Value))),
        ];
    }

    private static (string Before, string After) Cut(string text, char separator) =>
        text.Split(separator, 2) is [var before, var after] ? (before, after) : (text, "");
}
