using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// The part of a <see cref="MessageFrontier"/> for one log, as steps: each says which buckets are
/// in the set from its place up to the next step. The places ascend, neighboring steps differ, and
/// the last step has no buckets, so equal sets have equal steps.
/// </summary>
internal readonly record struct LogFrontier(LogKey Log, ImmutableArray<LogFrontier.Step> Steps)
{
    public IEnumerable<MessageRange> Ranges
    {
        get
        {
            for (var i = 0; i < Steps.Length; i++)
            {
                if (Steps[i].Buckets != 0)
                {
                    yield return new(Log, Steps[i].From, Steps[i + 1].From, Steps[i].Buckets);
                }
            }
        }
    }

    /// <summary>The slot of the last entry of which the set has at least a part.</summary>
    public long LastSeq => Steps[^1].From is var end && end.Index == 0 ? end.Seq - 1 : end.Seq;

    /// <summary>Joins ranges of one log, which may overlap. There must be at least one.</summary>
    public static LogFrontier Of(ReadOnlySpan<MessageRange> ranges) => ranges is [var only]
        ? new(only.Log, [new(only.From, only.Buckets), new(only.To, 0)])
        : Of(ranges[..(ranges.Length / 2)])
            .Combine(Of(ranges[(ranges.Length / 2)..]).Steps, static (one, other) => one | other);

    public ulong BucketsAt(MessageSlot slot)
    {
        var (low, high) = (0, Steps.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Steps[middle].From <= slot ? (middle + 1, high) : (low, middle);
        }

        return low == 0 ? 0 : Steps[low - 1].Buckets;
    }

    /// <summary>Combines the buckets at each place. Keeps the steps if nothing changes.</summary>
    public LogFrontier Combine(ImmutableArray<Step> others, Func<ulong, ulong, ulong> combine)
    {
        var most = Steps.Length + others.Length;
        var steps = most <= 256 ? stackalloc Step[most] : new Step[most];
        var (i, k, count) = (0, 0, 0);
        ulong own = 0, other = 0, last = 0;
        while (i < Steps.Length || k < others.Length)
        {
            var order = i == Steps.Length ? 1
                : k == others.Length ? -1
                : Steps[i].From.CompareTo(others[k].From);
            var from = order <= 0 ? Steps[i].From : others[k].From;
            own = order <= 0 ? Steps[i++].Buckets : own;
            other = order >= 0 ? others[k++].Buckets : other;
            if (combine(own, other) is var buckets && buckets != last)
            {
                steps[count++] = new(from, last = buckets);
            }
        }

        return steps[..count].SequenceEqual(Steps.AsSpan()) ? this : new(Log, [.. steps[..count]]);
    }

    public bool Equals(LogFrontier other) =>
        Log == other.Log && Steps.AsSpan().SequenceEqual(other.Steps.AsSpan());

    public override int GetHashCode() => HashCode.Combine(Log, Steps.Length);

    internal readonly record struct Step(MessageSlot From, ulong Buckets);
}
