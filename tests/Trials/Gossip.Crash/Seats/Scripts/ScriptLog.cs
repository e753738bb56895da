using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;

namespace Gossip.Crash;

/// <summary>Records what the handlers of scripts report, and which outputs arrive. Thread-safe.
/// </summary>
internal sealed class ScriptLog
{
    private readonly ConcurrentDictionary<(long Script, long Id), ScriptRun> _runs = [];
    private readonly ConcurrentQueue<Arrival> _arrivals = [];

    public ILookup<long, ScriptRun> CopyRuns() => _runs.Values.ToLookup(run => run.Script);

    public ILookup<long, Arrival> CopyArrivals() => _arrivals.ToLookup(each => each.Output.Script);

    /// <summary>Takes the words of a line that <see cref="SeatScriptHandler"/> has written.
    /// </summary>
    public void Hear(SeatInstance instance, string[] words)
    {
        var numbers = Array.ConvertAll(
            words[1..5], word => long.Parse(word, CultureInfo.InvariantCulture));
        var (script, id, index) = (numbers[0], numbers[1], (int)numbers[2]);
        var time = new TimeSpan(numbers[3]);
        if (words[0] == "output")
        {
            _arrivals.Enqueue(new(new(script, index, id), string.Join(' ', words[5..]), time));
            return;
        }

        // All lines of a run come from one process, in their order.
        var run = _runs.GetValueOrDefault((script, id)) ?? new(script, id, instance);
        _runs[(script, id)] = words[0] switch
        {
            "began" => run with { Began = run.Began.Add(index, time) },
            "returned" => run with { Returned = run.Returned.Add(index, time) },
            _ => run with { HasFinished = true },
        };
    }

    /// <summary>An output that a reader has got, with its idempotency key.</summary>
    internal sealed record Arrival(SeatOutput Output, string Key, TimeSpan Time);
}

/// <summary>One run of a script's handler. Its instance tells which build has run it.</summary>
internal sealed record ScriptRun(long Script, long Id, SeatInstance Instance)
{
    /// <summary>When the call of each step began, by the index of the step.</summary>
    public ImmutableDictionary<int, TimeSpan> Began { get; init; } = [];

    public ImmutableDictionary<int, TimeSpan> Returned { get; init; } = [];

    /// <summary>Whether the handler has returned. Its transaction can still have failed.</summary>
    public bool HasFinished { get; init; }
}
