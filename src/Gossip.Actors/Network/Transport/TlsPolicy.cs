using System.Net.Security;
using System.Security.Authentication;

namespace Gossip.Actors.Network.Transport;

/// <summary>Decides which versions of TLS and which cipher suites a connection may use.</summary>
internal sealed record TlsPolicy(TlsVersion Version)
{
    /// <summary>Those of TLS 1.3, and those of TLS 1.2 with forward secrecy and AEAD.</summary>
    public static readonly IReadOnlyList<TlsCipherSuite> Suites =
    [
        TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
    ];

    /// <summary>
    /// .NET has no TLS 1.3 server on macOS, and on Windows only from version 11 and Server 2022.
    /// </summary>
    public bool HasTls13 { get; init; } = !OperatingSystem.IsMacOS()
        && (!OperatingSystem.IsWindows() || OperatingSystem.IsWindowsVersionAtLeast(10, 0, 20348));

    /// <summary>Says why only loopback can be used; null if that is not so.</summary>
    public string? Limitation => HasTls13 || Version != TlsVersion.Tls13
        ? null
        : "This system has no TLS 1.3, so connections work only on loopback. To connect to other "
            + "machines, set gossip.tls-version = any here and there.";

    /// <summary>Whether a connection may go on. Windows cannot be told what to offer.</summary>
    public static bool Accepts(SslProtocols protocol, TlsCipherSuite suite) =>
        protocol == SslProtocols.Tls13 || Suites.Contains(suite);

    /// <summary>The suites to offer; null leaves them to the system.</summary>
    public static CipherSuitesPolicy? SuitesFor(SslProtocols protocols) =>
        protocols == SslProtocols.Tls13 || OperatingSystem.IsWindows() ? null : new(Suites);

    /// <param name="isLoopback">Whether the bytes stay on this machine.</param>
    /// <exception cref="TransportException">No version can be used.</exception>
    public SslProtocols ProtocolsFor(bool isLoopback) => Version switch
    {
        TlsVersion.Tls13 when HasTls13 => SslProtocols.Tls13,
        TlsVersion.Tls13 when !isLoopback => throw new TransportException(Limitation!),
        TlsVersion.Any when HasTls13 => SslProtocols.Tls13 | SslProtocols.Tls12,
        _ => SslProtocols.Tls12,
    };
}
