using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;

namespace Gossip.Actors;

/// <summary>
/// What a cursor or another <see cref="StartAt"/> means on this node. With it, one reader can serve
/// many consumers that each have their own cursor. Thread-safe.
/// </summary>
public sealed class ResolvedStart
{
    private readonly IncomingPipeline _incoming;
    private readonly TopicRef _topic;
    private readonly TopicFrontiers _frontiers;
    private readonly ReadStart _start;

    internal ResolvedStart(IncomingPipeline incoming, TopicRef topic, ReadStart start)
    {
        _incoming = incoming;
        _topic = topic;
        _frontiers = incoming.FrontiersOf(topic.Id);
        _start = start;
    }

    /// <summary>All messages before this position are covered. Some later ones may be.</summary>
    public MessagePosition Position => new(_start.Offset.Position + 1, _start.Offset.Messages);

    /// <summary>Reads all messages from <see cref="Position"/> on, covered or not.</summary>
    public StartAt FromPosition => new StartAt.AtOffset(_start.Offset);

    /// <summary>Returns whether a reader with this start would leave a message out.</summary>
    /// <param name="message">A message that this node has read from the same topic.</param>
    public bool Covers<T>(Message<T> message)
        where T : notnull
    {
        ArgumentNullException.ThrowIfNull(message);
        var (position, index) = message.Position;
        return new MessageOffset(position - 1, index).IsBefore(_start.Offset)
            || (_start.Cursor is { } cursor && message.Origin.Dot is { } dot
                && cursor.Seen.Contains(_frontiers.Logs.KeyOf(dot.Log), new(dot.Seq, index)));
    }

    /// <summary>
    /// Returns whether a reader with this start would leave out every message that a reader with
    /// another start would. Messages that this node knows as deleted or lost do not count.
    /// </summary>
    /// <param name="other">A start that this node has resolved in the same topic.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<bool> CoversAsync(
        ResolvedStart other, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(other);
        var own = await FindCoveredAsync(cancellationToken).ConfigureAwait(false);
        var others = await other.FindCoveredAsync(cancellationToken).ConfigureAwait(false);
        return others.Except(own).Except(_frontiers.Missing).IsEmpty;
    }

    /// <summary>Returns a cursor for this start, which is valid on every node.</summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public async Task<string> GetCursorAsync(CancellationToken cancellationToken = default)
    {
        var session = await _incoming
            .OpenAsync(_topic.Name, _start, ReadPolicy.Messages, null, cancellationToken)
            .ConfigureAwait(false);
        return session.Cursor;
    }

    /// <summary>
    /// Counts the entries that retention has deleted although the cursor does not cover them. It is
    /// 0 for a start at a position, whose reader gets <see cref="Message{T}.MissedEntries"/>.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<long> CountMissedEntriesAsync(CancellationToken cancellationToken = default)
    {
        if (_start is not { Cursor: { } cursor, IsFromOffset: false })
        {
            return 0;
        }

        var deleted = await _frontiers.DeletedBeyondAsync(cursor.Seen, cancellationToken)
            .ConfigureAwait(false);
        return deleted.Except(cursor.Reported).CountEntries();
    }

    private async Task<MessageFrontier> FindCoveredAsync(CancellationToken stop)
    {
        var before = await _frontiers.BeforeAsync(_start.Offset, stop).ConfigureAwait(false);
        return before.Union(_start.Cursor?.Seen ?? MessageFrontier.Empty);
    }
}
