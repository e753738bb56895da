using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Transport;

/// <summary>
/// The seam has room for QUIC: a double whose connections are several streams, and whose peer has
/// another address after each batch, passes the contract and carries nodes.
/// </summary>
[Row("C2")]
public sealed class MigratingTransportTests : TransportTestBase
{
    private const int Streams = 3;

    private readonly MemoryNetwork _network = new();

    protected override string Free => "node:0";

    protected override ITransport Transport(P256Signer keys, GossipTimeoutOptions? times = null) =>
        Over(keys, times ?? Times, Sizes);

    [Fact]
    public async Task Two_nodes_converge_while_their_addresses_change()
    {
        await using var one = await StartAsync(One, "one:1");
        await using var other = await StartAsync(Other, null, "one:1");
        await Task.WhenAll(Cluster.PublishAsync(one, "a"), Cluster.PublishAsync(other, "b"));
        await Cluster.ConvergeAsync(2, one, other);
    }

    private Task<GossipNode> StartAsync(P256Signer keys, string? listen, params string[] others) =>
        GossipNode.StartAsync(
            new()
            {
                AllowInMemory = true,
                Listen = listen,
                Bootstrap = others,
                Topics = [Cluster.Topic],
                Cluster = false,
                MembersOnly = false,
            },
            new() { Signer = keys, Transport = Over(keys, new(), new()) },
            NullLoggerFactory.Instance, TimeProvider.System, default);

    private Striped Over(P256Signer keys, GossipTimeoutOptions times, GossipLimitOptions sizes) =>
        new(new MemoryTransport(_network, "host", keys.Self, times, sizes, TimeProvider.System));

    private static async Task<IConnection> BundleAsync(Func<Task<IConnection>> open)
    {
        var streams = new List<IConnection>();
        while (streams.Count < Streams)
        {
            streams.Add(await open());
        }

        return new Bundle(streams);
    }

    private sealed class Striped(ITransport inner) : ITransport
    {
        public async Task<IListener> ListenAsync(string address, CancellationToken stop) =>
            new Listener(await inner.ListenAsync(address, stop));

        public Task<IConnection> DialAsync(string address, CancellationToken stop) =>
            BundleAsync(() => inner.DialAsync(address, stop));
    }

    private sealed class Listener(IListener inner) : IListener
    {
        public string Address => inner.Address;

        public Task<IConnection> AcceptAsync(CancellationToken stop) =>
            BundleAsync(() => inner.AcceptAsync(stop));

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }

    /// <summary>Batches of frames take the streams in turn, each behind its count.</summary>
    private sealed class Bundle(List<IConnection> streams) : IConnection
    {
        private int _sent;
        private int _received;
        private int _left;

        public Did Peer => streams[0].Peer;

        public string RemoteAddress =>
            _received == 0 ? streams[0].RemoteAddress : $"roaming-{_received}:1";

        public async ValueTask<ReadOnlyMemory<byte>?> ReceiveAsync(CancellationToken stop)
        {
            while (_left == 0)
            {
                if (await streams[_received % Streams].ReceiveAsync(stop) is not { } count)
                {
                    return null;
                }

                (_left, _received) = (BitConverter.ToInt32(count.Span), _received + 1);
            }

            _left--;
            return await streams[(_received - 1) % Streams].ReceiveAsync(stop);
        }

        public async ValueTask SendAsync(
            IReadOnlyList<OutboundFrame> frames, CancellationToken stop)
        {
            await streams[_sent % Streams]
                .SendAsync([BitConverter.GetBytes(frames.Count), .. frames], stop);
            _sent++;
        }

        public async ValueTask DisposeAsync() =>
            await Task.WhenAll(streams.Select(stream => stream.DisposeAsync().AsTask()));
    }
}
