using System.Numerics;

namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// The logs of a <see cref="MessageFrontier"/> as an immutable Patricia tree; null is the empty
/// tree. Its shape depends only on its keys, and a changed tree shares all other branches with the
/// original. So an operation on two related sets costs only as much as they differ.
/// </summary>
internal sealed class LogTree
{
    private const int KeyBits = 8 * LogKey.Bytes;

    /// <summary>The log of a leaf, or the first log of a branch.</summary>
    private readonly LogFrontier _first;

    private readonly LogTree? _left;
    private readonly LogTree? _right;

    /// <summary>The number of leading bits that all keys have in common.</summary>
    private readonly int _depth;

    private LogTree(LogFrontier log)
    {
        _first = log;
        _depth = KeyBits;
        LogCount = 1;
        StepCount = log.Steps.Length;
    }

    private LogTree(LogTree left, LogTree right)
    {
        _first = left._first;
        (_left, _right) = (left, right);
        _depth = CommonBits(left.Key, right.Key);
        LogCount = left.LogCount + right.LogCount;
        StepCount = left.StepCount + right.StepCount;
    }

    public int LogCount { get; }

    public int StepCount { get; }

    /// <summary>The logs in the order of their keys.</summary>
    public IEnumerable<LogFrontier> Logs
    {
        get
        {
            var rest = new Stack<LogTree>();
            rest.Push(this);
            while (rest.TryPop(out var tree))
            {
                for (; tree._left is not null; tree = tree._left)
                {
                    rest.Push(tree._right!);
                }

                yield return tree._first;
            }
        }
    }

    private LogKey Key => _first.Log;

    /// <param name="logs">In the order of their keys, and none without steps.</param>
    public static LogTree? Of(ReadOnlySpan<LogFrontier> logs)
    {
        if (logs.Length <= 1)
        {
            return logs.IsEmpty ? null : new(logs[0]);
        }

        var depth = CommonBits(logs[0].Log, logs[^1].Log);
        var middle = 1;
        while (!HasBit(logs[middle].Log, depth))
        {
            middle++;
        }

        return new(Of(logs[..middle])!, Of(logs[middle..])!);
    }

    public static bool AreEqual(LogTree? one, LogTree? other) => one == other
        || (one is not null && other is not null && one.StepCount == other.StepCount
            && one._first.Equals(other._first)
            && AreEqual(one._left, other._left) && AreEqual(one._right, other._right));

    /// <summary>The result reuses the branches of the first tree, or else of the second.</summary>
    public static LogTree? Merge(LogTree? own, LogTree? other, Rule rule)
    {
        if (own is null || other is null)
        {
            return (rule.KeepsOwn ? own : null) ?? (rule.KeepsOther ? other : null);
        }

        if (own == other)
        {
            return rule.KeepsEqual ? own : null;
        }

        var depth = Math.Min(CommonBits(own.Key, other.Key), Math.Min(own._depth, other._depth));
        if (depth == KeyBits)
        {
            return MergeLeaves(own, other, rule);
        }

        var (ownLeft, ownRight) = own.SplitAt(depth);
        var (otherLeft, otherRight) = other.SplitAt(depth);
        var left = Merge(ownLeft, otherLeft, rule);
        var right = Merge(ownRight, otherRight, rule);
        return left is null || right is null ? left ?? right
            : left == own._left && right == own._right ? own
            : left == other._left && right == other._right ? other
            : new(left, right);
    }

    public LogFrontier? Find(LogKey log)
    {
        var tree = this;
        while (tree._left is not null)
        {
            tree = HasBit(log, tree._depth) ? tree._right! : tree._left;
        }

        return tree.Key == log ? tree._first : null;
    }

    private static LogTree? MergeLeaves(LogTree own, LogTree other, Rule rule)
    {
        if (own._first.Equals(other._first))
        {
            return rule.KeepsEqual ? own : null;
        }

        var log = rule.Combine(own._first, other._first);
        return log.Steps.IsEmpty ? null
            : log.Equals(own._first) ? own
            : log.Equals(other._first) ? other
            : new(log);
    }

    private static int CommonBits(LogKey one, LogKey other) => one.High != other.High
        ? BitOperations.LeadingZeroCount(one.High ^ other.High)
        : 64 + BitOperations.LeadingZeroCount(one.Low ^ other.Low);

    private static bool HasBit(LogKey key, int index) =>
        ((index < 64 ? key.High >> (63 - index) : key.Low >> (KeyBits - 1 - index)) & 1) != 0;

    private (LogTree? Left, LogTree? Right) SplitAt(int depth) => depth == _depth ? (_left, _right)
        : HasBit(Key, depth) ? (null, this)
        : (this, null);

    /// <summary>Says what becomes of each log when two trees are merged.</summary>
    /// <param name="KeepsOwn">Whether a log stays that only the first tree has.</param>
    /// <param name="KeepsOther">Whether a log stays that only the second tree has.</param>
    /// <param name="KeepsEqual">Whether a log stays that is equal in both.</param>
    /// <param name="Combine">Merges a log that differs. A result without steps is left out.</param>
    internal readonly record struct Rule(
        bool KeepsOwn, bool KeepsOther, bool KeepsEqual,
        Func<LogFrontier, LogFrontier, LogFrontier> Combine);
}
