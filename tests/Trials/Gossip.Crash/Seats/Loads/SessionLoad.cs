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

    private readonly ImmutableList<Filter>[] _filters =
        [.. Enumerable.Repeat(ImmutableList<Filter>.Empty, Sessions)];

    private readonly ConcurrentDictionary<long, Publish> _acknowledged = [];
    private readonly ConcurrentDictionary<long, bool> _received = [];

    public override bool IsWarm => !_received.IsEmpty && _filters.All(each => each.Count > 0);

    public override Task RunAsync(CancellationToken end) => Task.WhenAll(
        [.. Enumerable.Range(0, Sessions).Select(i => SubscribeAsync(i, end)), PublishAsync(end)]);

    public override Task<IEnumerable<string>> FindUnmetAsync(TimeSpan dueBy) => Task.FromResult(
        _acknowledged
            .Where(each => each.Value.Call.Returned <= dueBy && !_received.ContainsKey(each.Key))
            .Where(each => !MayBeLost(each.Value))
            .Select(each => $"MQTT message {each.Key} to {each.Value.To.Name} has not arrived"));

    public override Task JudgeAsync()
    {
        foreach (var (number, publish) in _acknowledged)
        {
            var time = Rig.Timeline.Describe(publish.Call.Returned);
            Checks.JudgeUnlessLost(
                SeatCheck.MqttMessage, _received.ContainsKey(number), MayBeLost(publish),
                $"{number} to {publish.To.Name}, acknowledged at {time}, is lost");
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

    private bool MayBeLost(Publish publish) =>
        Rig.Timeline.MayBeLost(publish.Call) || Rig.Timeline.MayBeLost(publish.To.Call);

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
            var (filter, began) = ($"data/{session}/{count}", SeatClock.Now);
            if (!await IsAnsweredAsync(client.SubscribeAsync(filter), end))
            {
                return;
            }

            _filters[session] = _filters[session].Add(new(filter, SeatCall.Since(began)));
            await PaceAsync(random, 2, 6);
        }

        // The first CONNACK has acknowledged the session itself.
        void JudgeResumption(SeatInstance instance)
        {
            if (isExpected)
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
        var random = NewRandom();
        for (; !end.IsCancellationRequested; await PaceAsync(random, 0.4, 0.4))
        {
            var filters = _filters[random.Next(Sessions)]
                .RemoveAll(each => Rig.Timeline.MayBeLost(each.Call));
            if (filters.IsEmpty)
            {
                continue;
            }

            var choices = random.Next(4) == 0 ? filters.Count : RecentFilters;
            var filter = filters[^(1 + random.Next(Math.Min(choices, filters.Count)))];
            var (number, began) = (Ledger.NextNumber(), SeatClock.Now);
            var request = client.PublishAsync(filter.Name, BitConverter.GetBytes(number));
            if (await IsAnsweredAsync(request, end))
            {
                _acknowledged[number] = new(filter, SeatCall.Since(began));
            }
        }
    }

    private sealed record Filter(string Name, SeatCall Call);

    private sealed record Publish(Filter To, SeatCall Call);
}
