namespace Gossip.Mqtt.Transport;

/// <summary>
/// The settings that one address overrides. Null leaves a setting as it is, and an empty path
/// removes a file.
/// </summary>
internal sealed record AddressQuery
{
    public const string Help =
        "A query can set password-file, acl-file, client-certificate, client-authority, "
        + "client-revocations, allow-anonymous, check-origin (true or false) and extra-ciphers "
        + "(legacy, or IANA names such as TLS_RSA_WITH_AES_128_CBC_SHA)";

    public static readonly AddressQuery Empty = new();

    public string? PasswordFile { get; init; }

    public string? AclFile { get; init; }

    public MqttClientCertificate? ClientCertificate { get; init; }

    public string? ClientAuthority { get; init; }

    public string? ClientRevocations { get; init; }

    public bool? AllowAnonymous { get; init; }

    /// <summary>False admits a WebSocket from any origin.</summary>
    public bool? CheckOrigin { get; init; }

    /// <summary>A list in the format of <see cref="ExtraCipherSuites"/>.</summary>
    public string? ExtraCiphers { get; init; }

    /// <summary>Returns null if a name is unknown or repeated, or a value is invalid.</summary>
    /// <param name="text">The text after the question mark.</param>
    public static AddressQuery? TryParse(string text)
    {
        var query = Empty;
        HashSet<string> seen = [];
        foreach (var pair in text.Split('&'))
        {
            query = pair.Split('=', 2) is [var name, var value] && seen.Add(name)
                ? query?.With(name, Uri.UnescapeDataString(value))
                : null;
        }

        return query;
    }

    /// <summary>Whether it has a value for each setting for access that another one has.</summary>
    public bool SetsAllAccessOf(AddressQuery other) => ListAccess().Zip(other.ListAccess())
        .All(pair => pair.First.Value is not null || pair.Second.Value is null);

    /// <summary>Returns the query with its question mark, or nothing if it is empty.</summary>
    public override string ToString()
    {
        (string Name, string? Value)[] pairs =
        [
            .. ListAccess(),
            ("check-origin", CheckOrigin?.ToString().ToLowerInvariant()),
            ("extra-ciphers", ExtraCiphers),
        ];
        var text = string.Join('&', pairs.Where(pair => pair.Value is not null)
            .Select(pair => $"{pair.Name}={Escape(pair.Value!)}"));
        return text.Length == 0 ? "" : $"?{text}";
    }

    private static string Escape(string value) =>
        Uri.EscapeDataString(value).Replace("%2F", "/", StringComparison.Ordinal)
            .Replace("%3A", ":", StringComparison.Ordinal);

    private (string Name, string? Value)[] ListAccess() =>
    [
        ("password-file", PasswordFile),
        ("acl-file", AclFile),
        ("client-certificate", ClientCertificate?.ToString().ToLowerInvariant()),
        ("client-authority", ClientAuthority),
        ("client-revocations", ClientRevocations),
        ("allow-anonymous", AllowAnonymous?.ToString().ToLowerInvariant()),
    ];

    private AddressQuery? With(string name, string value) => (name, value) switch
    {
        ("password-file", _) => this with { PasswordFile = value },
        ("acl-file", _) => this with { AclFile = value },
        ("client-certificate", "") => this with { ClientCertificate = MqttClientCertificate.None },
        ("client-certificate", "none" or "required" or "name" or "subject") => this with
        {
            ClientCertificate = Enum.Parse<MqttClientCertificate>(value, ignoreCase: true),
        },
        ("client-authority", _) => this with { ClientAuthority = value },
        ("client-revocations", _) => this with { ClientRevocations = value },
        ("allow-anonymous", "true") => this with { AllowAnonymous = true },
        ("allow-anonymous", "false" or "") => this with { AllowAnonymous = false },
        ("check-origin", "true" or "false") => this with { CheckOrigin = value is "true" },
        ("extra-ciphers", _) when ExtraCipherSuites.TryParse(value) is not null =>
            this with { ExtraCiphers = value },
        _ => null,
    };
}
