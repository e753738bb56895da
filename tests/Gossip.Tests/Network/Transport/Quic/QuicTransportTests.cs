using System.Net;
using System.Net.Quic;
using System.Net.Sockets;
using System.Reflection;
using System.Runtime.Versioning;
using System.Security.Authentication;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Network.Transport.Quic;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.TestKit;
using Gossip.TestKit.Contracts;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Transport.Quic;

[Row("C2")]
[SupportedOSPlatform("linux")]
public sealed class QuicTransportTests : IDisposable
{
    private const string Free = "127.0.0.1:0";

    private readonly TransportRig _rig = new(Free, Create);

    public static TheoryData<string> Checks => [.. TransportContract.Checks];

    public static TheoryData<string> ConvergenceTests =>
    [
        .. typeof(ConvergenceSuite).GetMethods()
            .Where(method => method.IsDefined(typeof(FactAttribute)))
            .Select(method => method.Name),
    ];

    private CancellationToken Stop => _rig.Stop;

    [QuicTheory]
    [MemberData(nameof(Checks))]
    public Task The_transport_passes_its_contract(string check) =>
        TransportTestBase.PassesAsync(check, Free, Create);

    /// <summary>By reflection, because a class cannot skip the tests that it inherits.</summary>
    [QuicTheory]
    [MemberData(nameof(ConvergenceTests))]
    public Task Nodes_converge(string test) =>
        (Task)typeof(ConvergenceSuite).GetMethod(test)!.Invoke(new OverQuic(), null)!;

    [QuicFact]
    public async Task A_connection_survives_changes_of_the_dialling_address()
    {
        await using var listener = await ListenAsync();
        using var nat = new UdpRelay(listener.Address);
        await using var dialled = await _rig.Transport(_rig.One).DialAsync(nat.Address, Stop);
        await using var accepted = await listener.AcceptAsync(Stop);

        foreach (var address in (string[])["127.0.0.1", "127.0.0.2", "127.0.0.3"])
        {
            nat.Rebind(IPAddress.Parse(address));
            await ExchangeAsync(dialled, accepted);
        }
    }

    [QuicFact]
    public async Task A_second_connection_sends_no_early_data_that_could_be_replayed()
    {
        await using var listener = await ListenAsync();
        using var relay = new UdpRelay(listener.Address);
        var transport = _rig.Transport(_rig.One);
        for (var i = 0; i < 2; i++)
        {
            await using var link = new TestLink(
                await ListenAsync(), await transport.DialAsync(relay.Address, Stop),
                await listener.AcceptAsync(Stop));
            await ExchangeAsync(link.Dialer, link.Accepted);
        }

        // RFC 9000, section 17.2: 0 is Initial, 1 is 0-RTT, and 2 is Handshake.
        Assert.Equal([0, 2], relay.Sent.SelectMany(LongHeaderTypes).Distinct().Order());
    }

    [QuicFact]
    public async Task A_client_without_a_certificate_is_not_accepted()
    {
        await using var listener = await ListenAsync();
        var options = await ClientAsync(listener.Address);
        options.ClientAuthenticationOptions.ClientCertificateContext = null;

        await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await using var stranger = await QuicConnection.ConnectAsync(options, Stop);
            await using var stream =
                await stranger.OpenOutboundStreamAsync(QuicStreamType.Bidirectional, Stop);
            await stream.WriteAsync(new byte[] { 1 }, Stop);
            await stream.ReadExactlyAsync(new byte[1], Stop);
        });

        await ExpectOnlyOneAsync(listener);
    }

    [QuicTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Strangers_that_stall_give_way_to_a_peer(bool stallInTls)
    {
        const int Limit = 4;
        await using var listener = await ListenAsync(new() { HandshakesMax = Limit });
        var relays = new List<UdpRelay>();
        using var over = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var strangers = new List<Task<QuicConnection>>();

        // More than the backlog of .NET, in which a closed handshake must not keep its place.
        for (var count = 1; count <= 6 * Limit; count++)
        {
            relays.Add(new(listener.Address) { DropsAnswers = stallInTls });
            var options = await ClientAsync(relays[^1].Address);
            options.MaxInboundUnidirectionalStreams = 1; // So that it can wait for the end.
            strangers.Add(QuicConnection.ConnectAsync(options, over.Token).AsTask());
            await Cluster.UntilAsync(
                () => Task.FromResult(Handshakes().Use + Handshakes().Rejected >= count),
                () => $"Stranger {count} did not arrive: {Handshakes()}");
        }

        Assert.Equal(Limit, Handshakes().Use);
        if (!stallInTls)
        {
            var end = await Record.ExceptionAsync(
                async () => await (await strangers[0]).AcceptInboundStreamAsync(Stop));
            Assert.True(end is QuicException or AuthenticationException, $"{end}");
        }

        await ExpectOnlyOneAsync(listener);
        await over.CancelAsync();
        await ((Task)Task.WhenAll(strangers.Select(async s => await (await s).DisposeAsync())))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing
                | ConfigureAwaitOptions.ContinueOnCapturedContext);
        relays.ForEach(relay => relay.Dispose());

        LimitStatus Handshakes() => listener.Limits.Single(l => l.Limit == LimitKind.Handshakes);
    }

    [QuicFact]
    public async Task A_port_that_another_process_shares_is_in_use()
    {
        using var other = new Socket(SocketType.Dgram, ProtocolType.Udp);
        other.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        other.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = $"127.0.0.1:{((IPEndPoint)other.LocalEndPoint!).Port}";

        var error = await Assert.ThrowsAsync<TransportException>(
            () => _rig.Transport(_rig.One).ListenAsync(address, Stop));

        Assert.Contains("is in use", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_setting_names_the_package_where_QUIC_is_missing() => Assert.Equal(
        !QuicListener.IsSupported,
        new GossipOptions { Transport = TransportKind.Quic }.Refusals()
            .Any(refusal => refusal.Contains("package libmsquic", StringComparison.Ordinal)));

    public void Dispose() => _rig.Dispose();

    private static QuicTransport Create(
        P256Signer keys, GossipTimeoutOptions times, GossipLimitOptions sizes) =>
        new(keys, times, sizes, TimeProvider.System);

    /// <summary>The types of the packets with a long header in a datagram.</summary>
    private static IEnumerable<int> LongHeaderTypes(byte[] datagram)
    {
        for (var at = 0; at < datagram.Length && datagram[at] >= 0x80;)
        {
            var type = (datagram[at] >> 4) & 3;
            yield return type;
            at += 5; // The flags and the version.
            at += 1 + datagram[at]; // Both connection ids.
            at += 1 + datagram[at];
            for (var fields = type == 0 ? 2 : 1; fields > 0; fields--) // A token, and the content.
            {
                var size = 1 << (datagram[at] >> 6);
                at += size + datagram[(at + 1)..(at + size)]
                    .Aggregate(datagram[at] & 0x3f, (length, next) => (length << 8) | next);
            }
        }
    }

    private Task<IListener> ListenAsync(GossipLimitOptions? sizes = null) =>
        Create(_rig.Other, TransportRig.Times, sizes ?? new()).ListenAsync(Free, Stop);

    private async Task<QuicClientConnectionOptions> ClientAsync(string address) =>
        QuicSettings.Client(
            IPEndPoint.Parse(address), await Certificates.SelfSignedAsync(_rig.Other),
            TransportRig.Times);

    private async Task ExpectOnlyOneAsync(IListener listener)
    {
        await using var link = new TestLink(
            listener, await _rig.Transport(_rig.One).DialAsync(listener.Address, Stop),
            await listener.AcceptAsync(Stop));
        Assert.Equal(_rig.One.Self, link.Accepted.Peer);
        await ExchangeAsync(link.Dialer, link.Accepted);
    }

    private Task ExchangeAsync(IConnection one, IConnection other)
    {
        var frames = TransportRig.Frames(10, 100_000);
        return Task.WhenAll(
            one.SendAsync(frames, Stop).AsTask(), other.SendAsync(frames, Stop).AsTask(),
            _rig.ExpectAsync(one, frames), _rig.ExpectAsync(other, frames));
    }

    private sealed class OverQuic : ConvergenceSuite
    {
        private protected override Cluster NewCluster() => new()
        {
            Tune = (_, options) => options with { Transport = TransportKind.Quic },
        };
    }
}
