using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>
/// Persistent MQTT sessions move between instances, and keep adding filters. Another client
/// publishes only to filters that were acknowledged, so each acknowledged message must arrive.
/// </summary>
internal sealed class SessionLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    private const int Sessions = 4;

    /// <summary>It stays below the listener's limit, also in a long trial.</summary>
    private const int FiltersMax = 100;

    /// <summary>A recent filter is the most likely one to be lost.</summary>
    private const int RecentFilters = 3;

    private readonly ImmutableList<string>[] _filters =
        [.. Enumerable.Repeat(ImmutableList<string>.Empty, Sessions)];

    private readonly ConcurrentDictionary<long, (string Name, TimeSpan Time)> _acknowledged = [];
    private readonly ConcurrentDictionary<long, bool> _received = [];

    public override bool IsWarm => !_received.IsEmpty && _filters.All(each => each.Count > 0);

    public override Task RunAsync(CancellationToken end) => Task.WhenAll(
        [.. Enumerable.Range(0, Sessions).Select(i => SubscribeAsync(i, end)), PublishAsync(end)]);

    public override Task<IEnumerable<string>> FindUnmetAsync(TimeSpan dueBy) => Task.FromResult(
        _acknowledged.Where(each => each.Value.Time <= dueBy && !_received.ContainsKey(each.Key))
            .Select(each => $"MQTT message {each.Key} to {each.Value.Name} has not arrived"));

    public override Task JudgeAsync()
    {
        foreach (var (number, (name, time)) in _acknowledged)
        {
            Checks.Judge(
                SeatCheck.MqttMessage, _received.ContainsKey(number),
                $"{number} to {name}, acknowledged at {Rig.Timeline.Describe(time)}, is lost");
        }

        return Task.CompletedTask;
    }

    /// <summary>The client repeats a request until it is answered, which the end interrupts.
    /// </summary>
    private static async Task<bool> IsAnsweredAsync(Task request, CancellationToken end)
    {
        await request.WaitAsync(end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return request.IsCompletedSuccessfully && !end.IsCancellationRequested;
    }

    private async Task SubscribeAsync(int session, CancellationToken end)
    {
        var client = new PlainMqttClient($"session-{session}")
        {
            IsPersistent = true,
            OnMessage = payload => _received[BitConverter.ToInt64(payload)] = true,
        };
        var roaming = new RoamingClient(Rig, client, NewRandom()) { IsRestless = true };
        var isExpected = false;
        _ = Rig.GuardAsync(() => roaming.StayConnectedAsync(JudgeResumption));
        var random = NewRandom();
        for (var count = 0; count < FiltersMax; count++)
        {
            var filter = $"data/{session}/{count}";
            if (!await IsAnsweredAsync(client.SubscribeAsync(filter), end))
            {
                return;
            }

            _filters[session] = _filters[session].Add(filter);
            await Rig.PauseAsync(random, 2, 6);
        }

        // The first CONNACK has acknowledged the session itself.
        void JudgeResumption(SeatInstance instance)
        {
            if (isExpected && instance.IsExempt)
            {
                Checks.Excuse(SeatCheck.MqttSession);
            }
            else if (isExpected)
            {
                Checks.Judge(
                    SeatCheck.MqttSession, client.HasResumed,
                    $"{instance} had no session-{session} at "
                    + Rig.Timeline.Describe(SeatClock.Now));
            }

            isExpected = true;
        }
    }

    private async Task PublishAsync(CancellationToken end)
    {
        var client = new PlainMqttClient("publisher");
        var roaming = new RoamingClient(Rig, client, NewRandom());
        _ = Rig.GuardAsync(() => roaming.StayConnectedAsync());
        for (var random = NewRandom(); !end.IsCancellationRequested; await Rig.PauseAsync(0.4))
        {
            if (_filters[random.Next(Sessions)] is not { Count: > 0 } filters)
            {
                continue;
            }

            var choices = random.Next(4) == 0 ? filters.Count : RecentFilters;
            var name = filters[^(1 + random.Next(Math.Min(choices, filters.Count)))];
            var number = Ledger.NextNumber();
            var request = client.PublishAsync(name, BitConverter.GetBytes(number));
            if (await IsAnsweredAsync(request, end))
            {
                _acknowledged[number] = (name, SeatClock.Now);
            }
        }
    }
}
