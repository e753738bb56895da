using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.TestKit.Contracts;

/// <summary>Two identities, and the means to connect them through the transport.</summary>
internal class TransportRig(string address, TransportFactory create) : IDisposable
{
    /// <summary>The handshake timeout is long because the machine may be busy.</summary>
    public static readonly GossipTimeoutOptions Times =
        new() { HandshakeTimeout = TimeSpan.FromMinutes(1) };

    public static readonly GossipLimitOptions Sizes = new();

    /// <summary>Only a check that fails takes this long.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

#pragma warning disable RS0030 // The transport under test may use a real network.
    private readonly CancellationTokenSource _deadline = new(Timeout);
#pragma warning restore RS0030

    public P256Signer One { get; } = P256Signer.Generate();

    public P256Signer Other { get; } = P256Signer.Generate();

    /// <summary>Cancelled after <see cref="Timeout"/>.</summary>
    public CancellationToken Stop => _deadline.Token;

    /// <summary>An address that selects a free port.</summary>
    public string Free => address;

    public static OutboundFrame[] Frames(params int[] sizes) =>
    [
        .. sizes.Select((size, i) =>
        {
            var frame = new byte[size];
            new Random(size + i).NextBytes(frame);
            return (OutboundFrame)frame;
        }),
    ];

    public ITransport Transport(P256Signer keys, GossipTimeoutOptions? times = null) =>
        create(keys, times ?? Times, Sizes);

    public async Task ExpectAsync(IConnection connection, IEnumerable<OutboundFrame> frames)
    {
        foreach (var expected in frames)
        {
            var frame = await connection.ReceiveAsync(Stop);
            Check.NotNull(frame);
            Check.True(frame!.Value.Span.SequenceEqual(expected.Head.Span));
        }
    }

    public async Task<TestLink> LinkAsync(GossipTimeoutOptions? dialerTimes = null)
    {
        var listener = await Transport(Other).ListenAsync(Free, Stop);
        var dialling = Transport(One, dialerTimes).DialAsync(listener.Address, Stop);
        var accepted = await listener.AcceptAsync(Stop);
        return new(listener, await dialling, accepted);
    }

    public void Dispose()
    {
        _deadline.Dispose();
        One.Dispose();
        Other.Dispose();
    }
}

/// <summary>Both ends of a connection, and the listener that accepted it.</summary>
internal sealed record TestLink(IListener Listener, IConnection Dialer, IConnection Accepted)
    : IAsyncDisposable
{
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Dialer.DisposeAsync().AsTask(), Accepted.DisposeAsync().AsTask());
        await Listener.DisposeAsync();
    }
}
