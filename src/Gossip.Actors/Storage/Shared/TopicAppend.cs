using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// The entries and placements of a commit, as a shared store merges them with those of other nodes.
/// </summary>
/// <remarks>
/// <para>
/// An entry that is stored already, or lies below its log's floor, is passed over, and so is a
/// placement of an entry that has a position. The others get the topic's next positions. Heads only
/// rise. So several nodes can append the same entries, and a call can be repeated.
/// </para>
/// <para>
/// The append is refused if the topic has another revision, if an entry lies past its log's end, or
/// if it contradicts a stored entry in its slot or beside it.
/// </para>
/// </remarks>
/// <param name="Topic">The number of the topic.</param>
/// <param name="Revision">The revision that the topic must have; null for any.</param>
/// <param name="Commit">Has the time of arrival and the publish keys.</param>
/// <param name="Logs">The logs that it changes.</param>
/// <param name="Steps">The placements in their order, and then the entries that have none.</param>
internal sealed record TopicAppend(
    long Topic, long? Revision, TopicCommit Commit, ImmutableArray<AppendedLog> Logs,
    ImmutableArray<AppendStep> Steps)
{
    /// <summary>
    /// Own entries need no revision, because nobody can have erased or given up what does not exist
    /// yet. So a publish is not refused for what other nodes do, unless they close its log.
    /// </summary>
    public static TopicAppend Of(TopicCommit commit, SqlTopic topic, long revision, Did self)
    {
        var isAlone = commit is { IsOwn: true, IsRevision: false };
        var indexes = commit.Logs.Index().ToDictionary(log => log.Item.Log, log => log.Index);
        var entries = commit.Entries.ToDictionary(entry => entry.Dot);
        var written = isAlone ? commit.Entries.Select(e => e.Header.Log).ToHashSet() : null;
        var steps = ImmutableArray.CreateBuilder<AppendStep>();
        foreach (var placed in commit.Placements)
        {
            entries.Remove(placed.Dot, out var entry);
            var placing = placed.IsLate ? Placing.Late
                : placed.Dot.Log.Author == self ? Placing.Reported
                : Placing.InOrder;
            steps.Add(new(indexes[placed.Dot.Log], placed.Dot, placing, entry));
        }

        steps.AddRange(
            from entry in commit.Entries
            where entries.ContainsKey(entry.Dot)
            select new AppendStep(indexes[entry.Header.Log], entry.Dot, Placing.None, entry));

        // Without a revision, the heads that this node knows of other logs may have been cut.
        var logs = ImmutableArray.CreateRange(commit.Logs, log => new AppendedLog(
            topic.Logs[log.Log].Number,
            written?.Contains(log.Log) == false ? log with { Head = 0, Delivered = 0 } : log));
        return new(topic.Number, isAlone ? null : revision, commit, logs, steps.DrainToImmutable());
    }
}

/// <param name="Number">The number of the log's row.</param>
/// <param name="Record">Only its head and its delivered and implied slots are merged.</param>
internal readonly record struct AppendedLog(long Number, LogRecord Record);

/// <param name="Log">The index of its log in <see cref="TopicAppend.Logs"/>.</param>
/// <param name="Dot">Its slot.</param>
/// <param name="Placing">Whether it gets a position.</param>
/// <param name="Entry">Null if an earlier commit has stored it.</param>
internal readonly record struct AppendStep(int Log, Dot Dot, Placing Placing, Entry? Entry);

/// <summary>The numbers are those of the function <c>append</c>.</summary>
internal enum Placing
{
    None = 0,
    InOrder = 1,
    Late = 2,

    /// <summary>In order, and the result names its position, which a receipt needs.</summary>
    Reported = 3,
}

/// <param name="ChangesBefore">The topic's count of changes before the append.</param>
/// <param name="Changes">That count afterwards.</param>
/// <param name="Revision">The topic's revision.</param>
/// <param name="Position">The topic's last position.</param>
/// <param name="Placed">How many entries have got a position, which are the last ones.</param>
/// <param name="Reported">The positions of the steps with <see cref="Placing.Reported"/>.</param>
internal sealed record AppendResult(
    long ChangesBefore, long Changes, long Revision, long Position, long Placed, long[] Reported)
{
    /// <summary>Returns the position of each placement, or 0 where it is not known.</summary>
    public ImmutableArray<long> ListPositions(TopicAppend append)
    {
        var positions = new long[append.Commit.Placements.Length];
        for (int i = 0, reported = 0; i < positions.Length; i++)
        {
            positions[i] = Placed == positions.Length ? Position - Placed + i + 1
                : append.Steps[i].Placing == Placing.Reported ? Reported[reported++]
                : 0;
        }

        return [.. positions];
    }
}
