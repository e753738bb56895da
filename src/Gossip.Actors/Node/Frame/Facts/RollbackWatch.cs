using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>
/// Knows whether the node's store may lack commits, and which topics must therefore have their logs
/// confirmed by a peer. Thread-safe.
/// </summary>
internal sealed partial class RollbackWatch(NodeContext node, IEntryStore store)
{
    private readonly ConcurrentDictionary<TopicId, bool> _storedTopics = new();

    /// <summary>The topics joined in this run, and whether each was left before.</summary>
    private readonly ConcurrentDictionary<TopicId, bool> _joinedTopics = new();
    private int _isRevealed;

    /// <summary>Is raised once, when a peer reveals a loss that the store has not noticed.
    /// </summary>
    public event Action? Revealed;

    /// <summary>Whether the store was restored, by its own evidence or by that of a peer.</summary>
    public bool IsRestored => IsRevealed || Database?.ShowsLoss == true;

    /// <inheritdoc cref="TopicFacts.IsLossRevealed"/>
    public bool IsRevealed => Volatile.Read(ref _isRevealed) == 1;

    /// <summary>Whether an earlier run has found a loss, and not finished its recovery.</summary>
    public bool IsRecovering { get; set; }

    private SqlStore? Database => StoreFeatures.Of(store).Database;

    /// <summary>Names the topics that an earlier run has stored and that peers can hold.</summary>
    public void AddStored(IEnumerable<TopicRef> topics)
    {
        foreach (var topic in topics)
        {
            _storedTopics[topic.Id] = true;
        }
    }

    /// <summary>Call this method before the actor of a joined topic starts.</summary>
    public void NoteJoin(TopicId topic) =>
        _joinedTopics[topic] = _storedTopics.ContainsKey(topic) || _joinedTopics.ContainsKey(topic);

    public bool IsJoinedInThisRun(TopicId topic) => _joinedTopics.ContainsKey(topic);

    public RollbackRisk? RiskOf(TopicRecord record)
    {
        // A disk that an earlier run has used can be an image from before this topic was joined.
        var topic = record.Topic;
        var isStored = _storedTopics.ContainsKey(topic);
        if (!isStored && (_storedTopics.IsEmpty || Database is null))
        {
            return null;
        }

        // A database skips the first positions of a topic that this node has left or lost before.
        // In any other topic, a first catch-up brings no entry of this node.
        var isRejoined = _joinedTopics.GetValueOrDefault(topic);
        return new(Database is null || record.IsShared ? null : SqlPositionGaps.HighAfter)
        {
            // A shared store notices a restore by itself, and has then ended logs and positions.
            IsJoined = !isStored || record.IsShared,
            IsStoreMoved = Database?.MovedReason is not null,
            MayHaveHeld = isRejoined || Database is null || record.PositionGaps.Contains(1),
            ContinuesPositions = !isRejoined && Database?.MovedReason is null,
        };
    }

    /// <summary>Returns true at the first report.</summary>
    public bool Report(TopicName topic)
    {
        if (Interlocked.Exchange(ref _isRevealed, 1) == 1)
        {
            return false;
        }

        LogRollback(node.Logger, topic);
        Revealed?.Invoke();
        return true;
    }

    [LoggerMessage(1110, LogLevel.Warning,
        "A peer holds messages of this node in topic '{topic}' that its store lacks. The node was "
        + "started from a disk image or a snapshot, or another process uses its key. It fetches "
        + "these messages, and continues in new logs and at higher positions.")]
    private static partial void LogRollback(ILogger logger, TopicName topic);
}
