using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Transport;

namespace Gossip.Tests.Transport;

/// <summary>Imitates a system without TLS 1.3, such as macOS, with the default setting.</summary>
[Slow]
public sealed class Tls12TransportTests : TransportTestBase
{
    private static readonly TlsPolicy WithoutTls13 = new(TlsVersion.Tls13) { HasTls13 = false };

    protected override string Free => "127.0.0.1:0";

    protected override ITransport Transport(P256Signer keys, GossipTimeoutOptions? times = null) =>
        new TcpTransport(keys, times ?? Times, Sizes, TimeProvider.System) { Tls = WithoutTls13 };

    [Theory]
    [InlineData(TlsVersion.Any, SslProtocols.Tls12, SslProtocols.Tls12)]
    [InlineData(TlsVersion.Any, SslProtocols.Tls12 | SslProtocols.Tls13, SslProtocols.Tls13)]
    [InlineData(TlsVersion.Tls12, SslProtocols.Tls12 | SslProtocols.Tls13, SslProtocols.Tls12)]
    public async Task The_setting_selects_the_version(
        TlsVersion setting, SslProtocols offered, SslProtocols expected) =>
        Assert.Equal(expected, await HandshakeAsync(setting, offered, null));

    [Theory]
    [InlineData(TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256)]
    [InlineData(TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA)]
    [UnsupportedOSPlatform("windows")]
    public async Task A_suite_without_AEAD_is_refused(TlsCipherSuite suite)
    {
        await Assert.ThrowsAsync<AuthenticationException>(
            () => HandshakeAsync(TlsVersion.Any, SslProtocols.Tls12, new([suite])));
        Assert.False(TlsPolicy.Accepts(SslProtocols.Tls12, suite));
    }

    [Fact]
    public async Task Without_the_setting_a_connection_through_a_proxy_is_refused_with_advice()
    {
        var transport = new TcpTransport(One, Times, Sizes, TimeProvider.System)
        {
            Tls = WithoutTls13,
            UsesWebSocket = true,
        };
        await using var listener = await transport.ListenAsync(Free, Stop);

        var error = await Assert.ThrowsAsync<TransportException>(
            () => transport.DialAsync(listener.Address, Stop));

        Assert.Contains("gossip.tls-version = any", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_the_setting_other_machines_get_no_TLS_1_2()
    {
        Assert.Throws<TransportException>(() => WithoutTls13.ProtocolsFor(isLoopback: false));
        Assert.Equal(
            SslProtocols.Tls12,
            (WithoutTls13 with { Version = TlsVersion.Any }).ProtocolsFor(isLoopback: false));
    }

    private async Task<SslProtocols> HandshakeAsync(
        TlsVersion setting, SslProtocols offered, CipherSuitesPolicy? suites)
    {
        await using var listener = await BuiltInTransport
            .Create(new() { TlsVersion = setting }, Other, Times, TimeProvider.System)
            .ListenAsync(Free, Stop);
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(listener.Address), Stop);
        await using var tls = new SslStream(client.GetStream());
        var options = Certificates.Client(await Certificates.SelfSignedAsync(One), offered);
        options.CipherSuitesPolicy = suites;
        await tls.AuthenticateAsClientAsync(options, Stop);
        await using var accepted = await listener.AcceptAsync(Stop);
        Assert.Equal(One.Self, accepted.Peer);
        return tls.SslProtocol;
    }
}
