using System.Collections.Immutable;

namespace Gossip.Actors.Platform.Threading;

/// <summary>
/// The one time of a node. The time of day is the one that the node trusts, and elapsed time
/// includes a suspend of the machine. No other class reads the system's clocks. Thread-safe.
/// </summary>
internal sealed class NodeClock
{
    /// <summary>Hot paths reuse a verdict for this long, unless the wall clock moves.</summary>
    private const long VerdictMilliseconds = 100;

    /// <summary>A smaller increase of the suspended time is within the error of reading it.
    /// </summary>
    private static readonly TimeSpan SuspendMin = TimeSpan.FromMilliseconds(VerdictMilliseconds);

    private readonly TimeProvider _source;
    private readonly SystemServices _system = SystemServices.Current;
    private readonly long _start;
    private readonly TimeSpan _suspendedAtStart;
    private readonly Lock _gate = new();
    private readonly ClockJudge _judge = new();
    private readonly RecentClocks _recent = new();
    private volatile IAdvanceableClock? _ofTest;
    private volatile State _state;

    public NodeClock(TimeProvider source)
    {
        Source = source;
        _ofTest = source as IAdvanceableClock;
        _source = _ofTest?.Base ?? source;
        _start = source.GetTimestamp();
        _suspendedAtStart = _system.ReadSuspendedTime();
        _state = new(JudgeSource(TimeSpan.Zero), TimeSpan.Zero, new());
        Time = new TrustedTime(source, this);
    }

    /// <summary>The same time as <see cref="Now"/>, and the timers.</summary>
    public TimeProvider Time { get; }

    /// <summary>The clock that the node was given. Use it only to compare it with another.
    /// </summary>
    public TimeProvider Source { get; }

    /// <inheritdoc cref="ClockVerdict.Advance"/>
    public long Advance => _ofTest?.AdvanceMilliseconds ?? 0;

    /// <summary>How long the node took to open its store and port, before this clock began.
    /// </summary>
    public TimeSpan Preparation { get; init; }

    public ClockReading Now => Correct(Read(out var reading).Verdict.Correction, reading);

    /// <summary>The same without <see cref="Advance"/>, for timeouts.</summary>
    public ClockReading RealNow => Correct(Read(out var reading).Verdict.Error, reading);

    /// <summary>The version of a write that is made now, unless its key has a later one.</summary>
    public DateTimeOffset VersionTime =>
        Time.GetUtcNow() + TimeSpan.FromMilliseconds(Judge().VersionCorrection);

    /// <summary>It reads no clock once the answer is no, so every message can ask.</summary>
    public bool AwaitsWitness => _state.Verdict.AwaitsWitness && Judge().AwaitsWitness;

    public PauseHistory Pauses => Read(out _).Pauses;

    /// <summary>For how long the machine has slept since the node started.</summary>
    public TimeSpan Suspended => Read(out _).Suspended;

    public ClockVerdict Judge() => Read(out var reading).Verdict with { Reading = reading };

    /// <inheritdoc cref="PauseHistory.MeasureAge"/>
    public long MeasureAge(TimeSpan since)
    {
        var state = Read(out var reading);
        return state.Pauses.MeasureAge(since, state.Verdict with { Reading = reading });
    }

    /// <summary>Returns the time by each clock that has dated something within a period.</summary>
    public long[] ReadRecentClocks(TimeSpan period)
    {
        lock (_gate)
        {
            var now = Update().Verdict.Reading.Elapsed;
            return _recent.ReadAll(now + TimeSpan.FromMilliseconds(Advance), since: now - period);
        }
    }

    /// <summary>Adds a test's clock that was not known yet when this one was created.</summary>
    public void FollowIfAdvanceable(TimeProvider time) => _ofTest ??= time as IAdvanceableClock;

    public void SetWitnesses(ImmutableArray<ClockWitness> connected) =>
        Change(now => _judge.SetWitnesses(connected, now));

    /// <inheritdoc cref="ClockJudge.AwaitWitness"/>
    public void AwaitWitness(TimeSpan patience) =>
        Change(now => _judge.AwaitWitness(now.Elapsed + patience));

    /// <inheritdoc cref="ClockJudge.Restore"/>
    public void Restore(ClockDoubt doubt) => Change(now => _judge.Restore(doubt, now));

    /// <inheritdoc cref="ClockJudge.Confirm"/>
    public bool Confirm()
    {
        var wasInDoubt = false;
        Change(now => wasInDoubt = _judge.Confirm(now));
        return wasInDoubt;
    }

    /// <inheritdoc cref="ClockJudge.DescribeDoubt"/>
    public ClockDoubt? DescribeDoubt()
    {
        lock (_gate)
        {
            return _judge.DescribeDoubt(Update().Verdict.Reading);
        }
    }

    private static ClockReading Correct(long correction, ClockReading reading) =>
        new(reading.Elapsed, reading.UnixMilliseconds + correction) { Correction = correction };

    private static bool IsValidAt(ClockReading judged, ClockReading now) =>
        (now.Elapsed - judged.Elapsed).TotalMilliseconds < VerdictMilliseconds
        && Math.Abs(ClockJudge.OriginOf(now) - ClockJudge.OriginOf(judged)) < VerdictMilliseconds;

    private State Read(out ClockReading reading)
    {
        var state = _state;
        reading = ReadSource(state.Suspended);
        if (IsValidAt(state.Verdict.Reading, reading) && state.Verdict.Advance == Advance)
        {
            return state;
        }

        lock (_gate)
        {
            state = Update();
            reading = state.Verdict.Reading;
            return state;
        }
    }

    private void Change(Action<ClockReading> change)
    {
        lock (_gate)
        {
            change(Update().Verdict.Reading);
            Update();
        }
    }

    private State Update()
    {
        var last = _state;
        var suspended = _system.ReadSuspendedTime() - _suspendedAtStart;
        suspended = suspended - last.Suspended < SuspendMin ? last.Suspended : suspended;
        var verdict = JudgeSource(suspended);
        var before = Correct(last.Verdict.Correction, last.Verdict.Reading);
        return _state = new(verdict, suspended, last.Pauses.After(before, verdict.Reading));
    }

    private ClockVerdict JudgeSource(TimeSpan suspended)
    {
        var verdict = _judge.Judge(ReadBothAtOnce(suspended));
        _recent.Note(verdict);
        return verdict.AdvancedBy(Advance);
    }

    private ClockReading ReadSource(TimeSpan suspended) => new(
        _source.GetElapsedTime(_start) + suspended, _source.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>A pause between the readings of the two clocks would look like a jump.</summary>
    private ClockReading ReadBothAtOnce(TimeSpan suspended)
    {
        var now = ReadSource(suspended);
        var taken = _source.GetElapsedTime(_start) + suspended - now.Elapsed;
        return taken < TimeSpan.FromSeconds(1) ? now : ReadSource(suspended);
    }

    private sealed record State(ClockVerdict Verdict, TimeSpan Suspended, PauseHistory Pauses);
}
