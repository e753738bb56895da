using System.Text.Json.Nodes;

namespace Gossip.Benchmarks.Worker;

/// <summary>
/// A subscriber as any application has one: takes each delivered payload once, tells duplicates,
/// and notes how long it was under way. All nodes share one machine, hence one clock.
/// </summary>
internal sealed class Receiver
{
    /// <summary>Enough for minutes at a steady rate; a flood needs no percentiles.</summary>
    private const int LatenciesMax = 1 << 18;

    private readonly Lock _gate = new();
    private readonly List<double> _latencies = [];
    private readonly Dictionary<int, List<bool>> _seen = [];
    private int _phase;
    private long _received;
    private long _duplicates;
    private long _last;

    /// <summary>The subscription that feeds it; its failure is reported.</summary>
    public Task Following { get; set; } = Task.CompletedTask;

    /// <summary>From now on payloads of this phase count.</summary>
    public void Arm(int phase)
    {
        lock (_gate)
        {
            (_phase, _received, _duplicates, _last) = (phase, 0, 0, 0);
            _seen.Clear();
            _latencies.Clear();
        }
    }

    public JsonObject Report()
    {
        lock (_gate)
        {
            return new()
            {
                ["received"] = _received,
                ["duplicates"] = _duplicates,
                ["last"] = _last,
                ["failed"] = Following.Exception?.GetBaseException().Message,
            };
        }
    }

    public JsonObject Latencies()
    {
        lock (_gate)
        {
            return new() { ["ms"] = new JsonArray([.. _latencies.Select(l => (JsonNode)l)]) };
        }
    }

    /// <summary>Every system passes its payloads one by one, so this costs all the same.</summary>
    public void Take(ReadOnlySpan<byte> payload)
    {
        lock (_gate)
        {
            Take(Sample.Read(payload), TimeProvider.System.GetTimestamp());
        }
    }

    private void Take(Sample sample, long now)
    {
        if (sample.Phase != _phase)
        {
            return;
        }

        if (!_seen.TryGetValue(sample.Publisher, out var seen))
        {
            _seen.Add(sample.Publisher, seen = []);
        }

        while (seen.Count <= sample.Number)
        {
            seen.Add(false);
        }

        if (seen[sample.Number])
        {
            _duplicates++;
            return;
        }

        seen[sample.Number] = true;
        _received++;
        _last = now;
        if (_latencies.Count < LatenciesMax)
        {
            _latencies.Add(
                TimeProvider.System.GetElapsedTime(sample.MadeAt, now).TotalMilliseconds);
        }
    }
}
