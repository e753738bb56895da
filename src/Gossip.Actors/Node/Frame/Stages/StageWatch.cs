using System.Collections.Immutable;
using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Stages;

/// <summary>
/// Measures the stages of a node's start, and logs a stage of a start or a stop while it is slow.
/// Thread-safe.
/// </summary>
internal sealed partial class StageWatch(TimeProvider time, ILogger logger)
{
    /// <summary>Longer than a whole ordinary start, and half of the default stop timeout.</summary>
    public static readonly TimeSpan SlowAfter = TimeSpan.FromSeconds(5);

    private readonly long[] _ticks = new long[Enum.GetValues<StartStage>().Length];

    public ImmutableArray<StageDuration> Durations =>
    [
        .. Enum.GetValues<StartStage>().Select(stage => new StageDuration(
            NameOf(stage), new(Volatile.Read(ref _ticks[(int)stage])))),
    ];

    public static string NameOf(Enum stage) =>
        JsonNamingPolicy.KebabCaseLower.ConvertName(stage.ToString());

    /// <summary>Adds the time until the result is disposed of to a stage.</summary>
    public IDisposable Begin(StartStage stage) => new Measurement(this, stage, time.GetTimestamp());

    /// <summary>Watches a stage until the result is disposed of.</summary>
    public IDisposable Begin(StopStage stage) => LogIfSlow("stop", stage);

    [LoggerMessage(790, LogLevel.Information,
        "The node's {phase} has been in the stage '{stage}' for {seconds} s.")]
    private static partial void Slow(ILogger logger, string phase, string stage, double seconds);

    private ITimer LogIfSlow(string phase, Enum stage) => time.CreateTimer(
        _ => Slow(logger, phase, NameOf(stage), SlowAfter.TotalSeconds), null, SlowAfter,
        Timeout.InfiniteTimeSpan);

    private void Add(StartStage stage, long began) =>
        Interlocked.Add(ref _ticks[(int)stage], time.GetElapsedTime(began).Ticks);

    private sealed class Measurement(StageWatch watch, StartStage stage, long began) : IDisposable
    {
        private readonly ITimer _timer = watch.LogIfSlow("start", stage);

        public void Dispose()
        {
            _timer.Dispose();
            watch.Add(stage, began);
        }
    }
}
