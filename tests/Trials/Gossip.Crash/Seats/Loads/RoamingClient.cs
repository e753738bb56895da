using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>Connects an MQTT client to the instances of the shop, as through a load balancer.
/// </summary>
internal sealed class RoamingClient(SeatRig rig, PlainMqttClient client, Random random)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Whether it also leaves healthy instances, and then stays away for a while.
    /// </summary>
    public bool IsRestless { get; init; }

    /// <summary>Runs until the trial is over, so that the last audit finds the client connected.
    /// </summary>
    public async Task StayConnectedAsync(Action<SeatInstance>? onConnect = null)
    {
        for (SeatInstance? instance = null; ; await rig.PauseAsync(0.1))
        {
            // If only a frozen instance is left, the CONNECT is the first thing it sees afterwards.
            instance = rig.Fleet.Pick(SeatLayout.Shop, random, other: instance)
                ?? rig.Fleet.Running.FirstOrDefault(
                    each => each is { Service: SeatLayout.Shop, IsReady: true });
            if (instance is null || !await TryConnectAsync(instance))
            {
                await rig.PauseAsync(0.4);
                continue;
            }

            onConnect?.Invoke(instance);
            var leavesAt = IsRestless
                ? SeatClock.Now + TimeSpan.FromSeconds(random.Next(5, 20))
                : TimeSpan.MaxValue;
            await StayAsync(instance, leavesAt);
            await DropAsync();
            await rig.PauseAsync(random, 0, SeatClock.Now >= leavesAt ? 6 : 0);
        }
    }

    public async Task<bool> TryConnectAsync(SeatInstance instance)
    {
        var attempt = client.TryConnectAsync(new($"mqtt://{instance.Host.Mqtt}"));
        var hasGivenUp = false;
        for (var until = SeatClock.Now + ConnectTimeout; !attempt.IsCompleted;)
        {
            await await Task.WhenAny(attempt, rig.PauseAsync(0.3));
            var hasChoice = rig.Fleet.Serving.Any(each => each.Service == SeatLayout.Shop);
            if (!attempt.IsCompleted && ((instance.IsFrozen && hasChoice) || SeatClock.Now > until))
            {
                hasGivenUp = true;
                client.GiveUp();
            }
        }

        // A CONNACK can race with giving up, and the connection is then closed all the same.
        if (await attempt && hasGivenUp)
        {
            await DropAsync();
        }

        return await attempt && !hasGivenUp;
    }

    /// <summary>Returns when the connection has ended, or when the client should leave.</summary>
    public async Task StayAsync(SeatInstance instance, TimeSpan leavesAt)
    {
        while (!client.Closed.IsCompleted && !instance.IsFrozen && SeatClock.Now < leavesAt)
        {
            await Task.WhenAny(client.Closed, rig.PauseAsync(0.5));
            rig.Stop.ThrowIfCancellationRequested();
        }
    }

    public async Task DropAsync()
    {
        client.Drop();
        try
        {
            await client.Closed;
        }
        catch (InvalidDataException e)
        {
            // That includes a refused subscription, which the next connection requests again.
            rig.Ledger.RecordFailedCall("mqtt:unexpected-packet");
            rig.Note(e.Message);
        }
    }
}
