using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Threading;

/// <summary>
/// Clock of a node, with one start time for all its state machines. Whatever decides by the time
/// of day what is published, expired or deleted must use <see cref="Judge"/>. Thread-safe.
/// </summary>
internal sealed class NodeClock(TimeProvider time)
{
    private static readonly TimeSpan VerdictLifetime = TimeSpan.FromMilliseconds(100);

    private readonly long _start = time.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly ClockJudge _judge = new();

    /// <summary>The last verdict without doubt, which readers in hot paths reuse for a moment.
    /// </summary>
    private volatile StrongBox<ClockVerdict>? _trusted;

    public TimeProvider Time => time;

    public ClockReading Now => new(
        time.GetElapsedTime(_start), time.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>The time from which deadlines and versions are computed.</summary>
    public DateTimeOffset CorrectedTime =>
        time.GetUtcNow().AddMilliseconds(Judge().Correction ?? 0);

    public ClockVerdict Judge()
    {
        var now = Now;
        if (_trusted?.Value is { } last && now.Elapsed - last.Reading.Elapsed < VerdictLifetime
            && Math.Abs(ClockJudge.OriginOf(now) - last.Origin) < VerdictLifetime.TotalMilliseconds)
        {
            return last with { Reading = now };
        }

        lock (_gate)
        {
            var verdict = _judge.Judge(ReadBothAtOnce());
            _trusted = verdict.IsInDoubt ? null : new(verdict);
            return verdict;
        }
    }

    public void SetWitnesses(ImmutableArray<ClockWitness> connected)
    {
        lock (_gate)
        {
            _trusted = null;
            _judge.SetWitnesses(connected, ReadBothAtOnce());
        }
    }

    /// <inheritdoc cref="ClockJudge.Confirm"/>
    public bool Confirm()
    {
        lock (_gate)
        {
            return _judge.Confirm(ReadBothAtOnce());
        }
    }

    /// <summary>A pause between the readings of the two clocks would look like a jump.</summary>
    private ClockReading ReadBothAtOnce()
    {
        var now = Now;
        return time.GetElapsedTime(_start) - now.Elapsed < TimeSpan.FromSeconds(1) ? now : Now;
    }
}
