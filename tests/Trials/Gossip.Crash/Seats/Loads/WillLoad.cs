using System.Collections.Concurrent;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>
/// Keeps idle devices with wills connected. Each connection has its own client id and will, because
/// a takeover or a merge of sessions would publish a will for a good reason.
/// </summary>
internal sealed class WillLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    private const int Devices = 8;

    private readonly ConcurrentQueue<Connection> _connections = [];
    private readonly ConcurrentDictionary<string, TimeSpan> _published = [];

    /// <summary>The will of a device that was dropped at the end. It proves the watcher works.
    /// </summary>
    private string? _control;

    public override bool IsWarm => _connections.Count >= Devices;

    public override async Task RunAsync(CancellationToken end)
    {
        Watch();
        for (var i = 0; i < Devices; i++)
        {
            _ = Rig.GuardAsync(() => StayConnectedAsync(NewRandom()));
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, end)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var control = await ConnectAsync(NewRandom());
        await control.DropAsync();
        _control = control.Will;
    }

    public override Task<IEnumerable<string>> FindUnmetAsync(TimeSpan dueBy) =>
        Task.FromResult<IEnumerable<string>>(
            _control is { } will && !_published.ContainsKey(will) ? [$"{will} is missing"] : []);

    public override void JudgeHistory()
    {
        foreach (var connection in _connections)
        {
            var isPublished = _published.TryGetValue(connection.Will, out var time);
            Ledger.Count("wills_published", isPublished ? 1 : 0);
            Checks.Judge(
                SeatCheck.Will, !isPublished || !WasLive(connection, time),
                $"{connection.Will} of a device on {connection.Instance} arrived at "
                + Rig.Timeline.Describe(time));
        }
    }

    /// <summary>A device that its own healthy instance has disconnected still counts as live.
    /// </summary>
    private bool WasLive(Connection connection, TimeSpan time) => time < connection.DroppedAt
        && !Rig.Timeline.Between(connection.Began, time).Any(period =>
            period.Instance == connection.Instance && period.Kind != Disturbance.Starting);

    /// <summary>The wills are retained, so a new subscription finds the earlier ones too.</summary>
    private void Watch()
    {
        var watcher = new PlainMqttClient("watcher")
        {
            IsPersistent = true,
            OnNamedMessage = (name, _) => _published.TryAdd(name, SeatClock.Now),
        };
        var roaming = new RoamingClient(Rig, watcher, NewRandom());
        _ = Rig.GuardAsync(
            () => roaming.StayConnectedAsync(_ => watcher.SubscribeAsync("wills/#")));
    }

    private async Task StayConnectedAsync(Random random)
    {
        while (true)
        {
            var connection = await ConnectAsync(random);
            await connection.Client.StayAsync(connection.Instance, TimeSpan.MaxValue);

            // A frozen instance has already excused the will, and a closed connection must not.
            await connection.Client.DropAsync();
            await Rig.PauseAsync(random, 0.5, 3);
        }
    }

    private async Task<Connection> ConnectAsync(Random random)
    {
        for (; ; await Rig.PauseAsync(2))
        {
            var (number, began) = (Ledger.NextNumber(), SeatClock.Now);
            var will = $"wills/{number}";
            var client = new RoamingClient(
                Rig, new($"device-{number}") { IsPersistent = true, Will = (will, "offline") },
                random);
            if (Rig.Fleet.Pick(SeatLayout.Shop, random) is { } instance
                && await client.TryConnectAsync(instance))
            {
                var connection = new Connection(will, client, instance, began);
                _connections.Enqueue(connection);
                return connection;
            }
        }
    }

    private sealed record Connection(
        string Will, RoamingClient Client, SeatInstance Instance, TimeSpan Began)
    {
        public TimeSpan DroppedAt { get; private set; } = TimeSpan.MaxValue;

        public Task DropAsync()
        {
            DroppedAt = SeatClock.Now;
            return Client.DropAsync();
        }
    }
}
