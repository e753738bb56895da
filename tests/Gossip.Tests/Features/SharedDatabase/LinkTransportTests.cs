using Gossip.Actors;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Tunnels;
using Gossip.Actors.Keys;
using Gossip.Actors.Transport;
using Gossip.TestKit;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Npgsql;

namespace Gossip.Tests.Seats;

/// <summary>The transport through a real database, without nodes.</summary>
[Row("G48")]
[Slow]
public sealed class LinkTransportTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IDisposable
{
    private static readonly byte[] Secret = [1, 2, 3];
    private static long _lastInstance;

    private readonly List<IPacketChannel> _channels = [];
    private readonly P256Signer _one = P256Signer.Generate();
    private readonly P256Signer _other = P256Signer.Generate();

    public static TheoryData<string> Checks => [.. TransportContract.Checks];

    public void Dispose()
    {
        _channels.ForEach(channel => channel.Dispose());
        _one.Dispose();
        _other.Dispose();
    }

    [PostgresTheory]
    [MemberData(nameof(Checks))]
    public Task The_transport_passes_its_contract(string check) =>
        TransportContract.RunAsync(check, "any:0", Create);

    [StoreFact]
    public async Task A_role_on_the_channels_reads_no_message_and_its_packets_open_no_connection()
    {
        await using var listener = await Create(_other).ListenAsync("any:0", default);
        var channel = PostgresPacketChannel.NameOf(
            TunnelAddress.TryParse(listener.Address)!.Value, Secret);
        await PostgresServer.QueryAsync(server.DefaultDatabase, "CREATE ROLE stranger LOGIN");
        await using var stranger =
            new NpgsqlConnection($"{server.DefaultDatabase};Username=stranger;Pooling=false");
        List<byte> seen = [];
        stranger.Notification += (_, e) => seen.AddRange(Convert.FromBase64String(e.Payload));
        await stranger.OpenAsync();
        await RunAsync($"LISTEN {channel}");
        await using var dialer = await Create(_one).DialAsync(listener.Address, default);
        await using var accepted = await listener.AcceptAsync(default);
        var message = "a confidential message"u8.ToArray();
        await dialer.SendAsync([message], default);
        Assert.Equal(message, (await accepted.ReceiveAsync(default))!.Value.ToArray());
        await RunAsync($"UNLISTEN {channel}");
        Assert.True(seen.Count > message.Length);
        Assert.Equal(-1, seen.ToArray().AsSpan().IndexOf(message));

        var random = new Random(1);
        var forged = Enumerable.Range(0, 3000).Select(_ => Convert.ToBase64String(
            new TunnelPacket((TunnelPacketKind)random.Next(6), random.Next(), random.Next(300))
            {
                Number = random.Next(2),
                Data = random.GetItems<byte>([0, 22, 255], random.Next(100)),
            }.Encode()));
        await RunAsync($"SELECT pg_notify('{channel}', payload) "
            + $"FROM unnest(string_to_array('{string.Join(',', forged)},no packet,', ',')) "
            + "AS payload");

        var next = listener.AcceptAsync(default);
        await dialer.SendAsync([message], default);
        Assert.Equal(message, (await accepted.ReceiveAsync(default))!.Value.ToArray());
        Assert.False(next.IsCompleted);

        async Task RunAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, stranger);
            await command.ExecuteNonQueryAsync();
        }
    }

    [StoreFact]
    public async Task A_lost_listening_connection_breaks_both_ends_of_its_links()
    {
        await using var listener = await Create(_other).ListenAsync("any:0", default);
        var instance = TunnelAddress.TryParse(listener.Address)!.Value;
        await using var dialer = await Create(_one).DialAsync(listener.Address, default);
        await using var accepted = await listener.AcceptAsync(default);

        await PostgresServer.QueryAsync(
            server.DefaultDatabase,
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = "
            + $"'{SeatedDatabase.SessionNameOf(instance)}' AND query NOT LIKE '%pg_notify%'");

        await Assert.ThrowsAsync<TransportException>(
            async () => await accepted.ReceiveAsync(default));
        var lost = await Assert.ThrowsAsync<TransportException>(
            async () => await dialer.ReceiveAsync(default));
        Assert.Contains("the peer has closed it", lost.Message, StringComparison.Ordinal);
    }

    [StoreFact]
    public async Task A_listener_that_reads_nothing_is_ended_before_it_holds_the_queue_for_long()
    {
        await using var running = await Create(_one).ListenAsync("any:0", default);
        await using var frozen = new NpgsqlConnection(
            $"{server.DefaultDatabase};Application Name=gossip-frozen;Pooling=false");
        await frozen.OpenAsync();
        await using var listen = new NpgsqlCommand("LISTEN frozen", frozen);
        await listen.ExecuteNonQueryAsync();

        await PostgresServer.QueryAsync(
            server.DefaultDatabase,
            "SELECT count(pg_notify('frozen', lpad(n::text, 7000))) "
            + "FROM generate_series(1, 999) n");

        await Cluster.UntilAsync(
            async () => await PostgresServer.QueryAsync(
                server.DefaultDatabase,
                $"SELECT 1 FROM pg_stat_activity WHERE pid = {frozen.ProcessID}") is null,
            () => "The frozen listener is still connected.");
    }

    private TunnelTransport Create(P256Signer keys) =>
        Create(keys, RigDefaults.Times, new GossipLimitOptions());

    private TunnelTransport Create(
        P256Signer keys, GossipTimeoutOptions times, GossipLimitOptions sizes)
    {
        var instance = Interlocked.Increment(ref _lastInstance);
        var database = new SeatedDatabase(new(new(server.DefaultDatabase)), instance);
        var security = new TunnelTls(keys, TlsVersion.Tls13, TimeProvider.System);
        return new(instance, OpenAsync, security, times, sizes, TimeProvider.System);

        async Task<IPacketChannel> OpenAsync(Action<byte[]> received)
        {
            var channel =
                await PostgresPacketChannel.OpenAsync(database, Secret, instance, received);
            lock (_channels)
            {
                _channels.Add(channel);
            }

            return channel;
        }
    }
}
