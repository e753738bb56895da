using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;

namespace Gossip.Crash;

/// <summary>Broadcasts with SignalR on one instance, and listens at another.</summary>
internal sealed class BroadcastLoad(SeatRig rig, Random seeds) : VolatileLoad(rig, seeds)
{
    private readonly ConcurrentDictionary<SeatInstance, HubConnection> _clients = [];
    private readonly ConcurrentDictionary<HubConnection, TimeSpan> _usableFrom = [];
    private readonly ConcurrentDictionary<(HubConnection Client, long Number), bool> _heard = [];

    public override async Task RunAsync(CancellationToken end)
    {
        try
        {
            await RepeatAsync(2, BroadcastAsync, end);
        }
        finally
        {
            await Task.WhenAll(_clients.Values.Select(client => client.DisposeAsync().AsTask()));
        }
    }

    private async Task BroadcastAsync(Random random)
    {
        var (number, began) = (Ledger.NextNumber(), SeatClock.Now);
        if (PickPair(random) is not var (sender, receiver)
            || await TryConnectAsync(receiver) is not { } client
            || client.ConnectionId is not { } connection
            || await sender.CallAsync($"broadcast {number}") is null)
        {
            return;
        }

        var isHeard = await AppearsAsync(
            receiver, () => Task.FromResult(_heard.ContainsKey((client, number))));
        if (!isHeard && client.ConnectionId != connection)
        {
            // The backplane closes a connection that may have missed a message.
            Checks.Excuse(SeatCheck.Broadcast);
            return;
        }

        Judge(
            SeatCheck.Broadcast, isHeard, began,
            instance => instance == sender || instance == receiver,
            $"the client of {receiver} missed the broadcast {number} of {sender}");
    }

    /// <summary>Returns a client that was already connected, or begins to connect it.</summary>
    private async Task<HubConnection?> TryConnectAsync(SeatInstance instance)
    {
        var client = _clients.GetOrAdd(instance, CreateClient);
        if (client.State == HubConnectionState.Connected)
        {
            return SeatClock.Now >= _usableFrom[client] ? client : null;
        }

        if (client.State == HubConnectionState.Disconnected)
        {
            _usableFrom[client] = TimeSpan.MaxValue;
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            await client.StartAsync(limit.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The server can complete the handshake before the backplane knows the connection.
            _usableFrom[client] = SeatClock.Now + TimeSpan.FromSeconds(5);
        }

        return null;
    }

    private HubConnection CreateClient(SeatInstance instance)
    {
        var url = $"http://{instance.Host.Http}{SeatLayout.HubPath}";
        var client = new HubConnectionBuilder().WithUrl(url, HttpTransportType.WebSockets).Build();
        client.On<long>("Hear", number => _heard[(client, number)] = true);
        return client;
    }
}
