using System.Security.Cryptography;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Npgsql;

namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>
/// Passes packets with LISTEN and NOTIFY. It has two connections, because the driver cannot send on
/// one that waits for notifications.
/// </summary>
internal sealed class PostgresPacketChannel : IPacketChannel
{
    /// <summary>
    /// The commit holds a lock that all notifying transactions of the server need, so it is one
    /// statement, and waits for no disk.
    /// </summary>
    private const string Notify =
        "SELECT count(pg_notify(name, payload)) FROM unnest(?1, ?2) AS packets(name, payload)";

    /// <summary>
    /// The server frees its queue while it adds notifications, so a full queue stays full until
    /// somebody asks for its size. Source: PostgreSQL, src/backend/commands/async.c.
    /// </summary>
    private const string FreeQueue = "SELECT pg_notification_queue_usage();";

    /// <summary>A closed channel keeps its listening connection for at most this long.</summary>
    private const int WaitMilliseconds = 1000;

    /// <summary>Only a statement shows that a listening connection has gone silent.</summary>
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The server keeps all notifications until each listener has passed them, which that of a
    /// frozen instance stops doing if its socket is full. It has then missed four heartbeats.
    /// </summary>
    private static readonly string EndFrozenListeners = PostgresSessions.Terminate(
        "SELECT pid FROM pg_stat_activity WHERE application_name LIKE 'gossip-%' "
        + "AND state = 'idle' AND wait_event = 'ClientWrite' "
        + "AND state_change < now() - interval '20 s'");

    private readonly SeatedDatabase _database;
    private readonly byte[] _secret;
    private readonly SharedSession<SendingSession> _sender;
    private readonly Dictionary<long, string> _names = [];
    private volatile bool _isClosed;

    private PostgresPacketChannel(SeatedDatabase database, byte[] secret)
    {
        (_database, _secret) = (database, secret);
        _sender = new(database, new(database));
    }

    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <inheritdoc cref="PacketChannelOpener"/>
    public static async Task<IPacketChannel> OpenAsync(
        SeatedDatabase database, byte[] secret, long instance, Action<byte[]> received)
    {
        var channel = new PostgresPacketChannel(database, secret);
        var listener = await channel.RunAsync(() => channel.Listen(instance, received))
            .ConfigureAwait(false);
        channel.Ended = channel.RunAsync(() => channel.ReceiveAll(listener));
        return channel;
    }

    /// <summary>Only who can read the schema can work out an instance's channel.</summary>
    public static string NameOf(long instance, byte[] secret)
    {
        byte[] subject = [.. "gossip/link/1"u8, .. BitConverter.GetBytes(instance)];
        return $"gossip_{Convert.ToHexStringLower(HMACSHA256.HashData(secret, subject), 0, 16)}";
    }

    public Task SendAsync(IReadOnlyList<AddressedPacket> packets) => _sender.RunAsync(
        () => _sender.Session.Change(
            Notify,
            packets.Select(packet => FindName(packet.Instance)).ToArray(),
            packets.Select(packet => Convert.ToBase64String(packet.Bytes)).ToArray()),
        CancellationToken.None);

    public void Dispose()
    {
        _isClosed = true;
        _sender.Dispose();
    }

    private static void Deliver(string payload, Action<byte[]> received)
    {
        Span<byte> bytes = stackalloc byte[IPacketChannel.PacketBytesMax];
        if (Convert.TryFromBase64String(payload, bytes, out var length))
        {
            received(bytes[..length].ToArray());
        }
    }

    /// <summary>Forged packets can name any number of senders.</summary>
    private string FindName(long instance)
    {
        const int NamesMax = 256;
        if (_names.Count >= NamesMax)
        {
            _names.Clear();
        }

        return _names.GetValueOrDefault(instance) ?? (_names[instance] = NameOf(instance, _secret));
    }

    private PostgresConnection Listen(long instance, Action<byte[]> received) =>
        _database.Connect(connection =>
        {
            connection.Driver.Notification += (_, notice) => Deliver(notice.Payload, received);
            var name = NameOf(instance, _secret);
            connection.Scalar($"{PostgresWriterSession.KeepAlive} {FreeQueue} LISTEN {name}");
        });

    private bool ReceiveAll(PostgresConnection listener)
    {
        using (listener)
        {
            var clock = RealTime.Clock;
            while (!_isClosed)
            {
                listener.WaitForNotification(WaitMilliseconds);
                if (clock.GetElapsedTime(listener.Answered) >= HeartbeatInterval)
                {
                    listener.Scalar($"{FreeQueue} {EndFrozenListeners}");
                }
            }

            return true;
        }
    }

    private async Task<T> RunAsync<T>(Func<T> work)
    {
        try
        {
            return await _database.RunAsync(work, CancellationToken.None).ConfigureAwait(false);
        }
        catch (NpgsqlException e)
        {
            throw _database.Map(e);
        }
    }

    private sealed class SendingSession(SeatedDatabase database) : PostgresSession(database)
    {
        protected override void OnConnected(PostgresConnection connection) =>
            connection.Scalar($"{PostgresWriterSession.KeepAlive} SET synchronous_commit = off");
    }
}
