namespace Gossip.Host.Configuration;

/// <summary>
/// Settings of the HTTP API: access, and limits on what callers take of the node. Every default
/// gives its reason; ranges are in <c>Schema</c>.
/// </summary>
internal sealed record ApiSettings
{
    /// <summary>PEM file: the certificate, then those of its issuers. Null: no TLS.</summary>
    public string? Certificate { get; init; }

    /// <summary>PEM file: the certificate's private key, readable by its owner only.</summary>
    public string? CertificateKey { get; init; }

    /// <summary>Token file. Null: only the node's own user and root are admitted.</summary>
    public string? Tokens { get; init; }

    /// <summary>Accepted host names, beside the certificate's and the node's address.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>Origins of web pages that may send requests, besides the node's own.</summary>
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>
    /// Connections at once that have sent a request. At the limit, the oldest without an authorized
    /// request is closed, so that idle connections lock no caller out.
    /// </summary>
    public int OpenMax { get; init; } = 1024;

    /// <summary>
    /// Connections at once that have sent no request yet; at the limit the oldest is closed. Each
    /// is a socket and 1 KiB. Many, because closed clients reconnect, and accepting costs more than
    /// holding.
    /// </summary>
    public int WaitingMax { get; init; } = 8192;

    /// <summary>Connections of one address at once; loopback is exempt.</summary>
    public int OpenPerAddressMax { get; init; } = 64;

    /// <summary>Time from connecting to the end of the TLS handshake.</summary>
    public TimeSpan TlsTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Time for the head of a request; a normal one arrives in one packet.</summary>
    public TimeSpan HeadTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Idle time between two requests on one connection.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Bytes of all headers of a request; a token and a trace need a tenth.</summary>
    public int HeadBytesMax { get; init; } = 16 * 1024;

    /// <summary>Bytes of a body: the largest entry with every byte escaped.</summary>
    public int BodyBytesMax { get; init; } = 6 * 1024 * 1024;

    /// <summary>Bytes of all bodies in progress, which bounds the memory they take.</summary>
    public int BodiesBytesMax { get; init; } = 128 * 1024 * 1024;

    /// <summary>
    /// Slowest transfer of a body or an answer, in bytes per second; a slower one is cut off.
    /// </summary>
    public int RateBytesMin { get; init; } = 240;

    /// <summary>Time for which a transfer may be slower: a lost packet is no attack.</summary>
    public TimeSpan RateGrace { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Requests per second of one token, or of one address without a token: some ten times what a
    /// busy program sends.
    /// </summary>
    public int RequestsPerSecond { get; init; } = 2000;

    /// <summary>Requests at once after an idle time.</summary>
    public int RequestsBurst { get; init; } = 4000;

    /// <summary>Validates the settings; each message begins with the name of a key.</summary>
    public IEnumerable<string> Refusals(string api)
    {
        if ((Certificate is null) != (CertificateKey is null))
        {
            yield return Certificate is null
                ? "certificate: must be set together with certificate-key"
                : "certificate-key: must be set together with certificate";
        }

        if (BodiesBytesMax < BodyBytesMax)
        {
            yield return $"bodies-bytes-max: must be at least body-bytes-max ({BodyBytesMax}), not "
                + $"{BodiesBytesMax}";
        }

        if (ApiAddress.Parse(api, out _) is { } address && !ApiAddress.IsLoopback(address)
            && (Tokens is null || Certificate is null))
        {
            yield return $"api: {api} is not a loopback address, so it requires tokens and TLS. "
                + "Set gossip.http.tokens (see gossip token create --help), "
                + "gossip.http.certificate and gossip.http.certificate-key";
        }
    }
}
