using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>What one reader has received, with the checks that apply to every reader.</summary>
internal sealed class Inbox(TopicFeature topic, string reader)
{
    private static readonly Situation Gap = new("messages: a reader was told that it missed some");
    private static readonly Situation Copy = new("messages: a withdrawn message was republished");

    private readonly HashSet<SentMessage> _received = [];

    /// <summary>The first message that arrived, for each of the messages that it follows.</summary>
    private readonly Dictionary<SentMessage, SentMessage> _effects = [];

    private TimeSpan? _lastGapAt;

    /// <summary>When <see cref="Joiner"/> has first delivered a message of another node.</summary>
    private TimeSpan? _firstCopyAt;

    /// <summary>The instance that has joined the topic, if the reader stays on its node.</summary>
    public Instance? Joiner { get; init; }

    /// <summary>Each message once, in the order of arrival.</summary>
    public List<SentMessage> Messages { get; } = [];

    private World World => topic.World;

    public bool Contains(SentMessage message) => _received.Contains(message);

    /// <summary>Lets this reader continue where another one may be.</summary>
    public void Inherit(Inbox other)
    {
        _received.UnionWith(other._received);
        _lastGapAt = new[] { _lastGapAt, other._lastGapAt }.Max();
    }

    /// <summary>Returns false if the reader had the message already.</summary>
    public bool Add(Message<string> delivery)
    {
        var message = topic.Identify(delivery);
        _lastGapAt = delivery.MissedEntries > 0 ? World.Now : _lastGapAt;
        if (Joiner is { Process.HasExited: false } && delivery.Author != $"{Joiner.Node.Did}")
        {
            _firstCopyAt ??= World.Now;
        }

        World.Ledger.Count(Gap, delivery.MissedEntries > 0);
        World.Ledger.Count(Copy, delivery.Headers.ContainsKey("gossip-original"));
        if (!_received.Add(message))
        {
            return false;
        }

        Messages.Add(message);
        if (!message.WasRetried)
        {
            CheckOrder(message, delivery.IsLate);
        }

        return true;
    }

    /// <summary>Lists what the reader must get, unless it was told that retention deleted it.
    /// </summary>
    public IEnumerable<Finding> FindMissing(string check)
    {
        var owed = topic.Owed.Where(sent => topic.KeepsAll || !(sent.Attempts[0].At <= _lastGapAt));
        foreach (var message in owed.Where(message => !Contains(message)))
        {
            var hasReachedAll = topic.Machines.All(
                machine => machine.Instance is { } node && message.ReadFrom.Contains(node.Store));
            if (topic.KeepsAll || hasReachedAll)
            {
                yield return topic.Describe(check, $"{reader} never got {message}.");
            }
            else if (!World.Accidents.Include(FaultKinds.DiskLoss)
                && World.Seats.LastCreatedAt < message.Attempts[0].At && !PrecedesJoin(message))
            {
                // Only a node that joins later may get no more than what is left.
                yield return topic.Describe(
                    "gap-unreported", $"{reader} was not told that it missed {message}.");
            }
        }
    }

    /// <summary>
    /// A node that is cut off from its start has just joined when it first reaches a peer, unless
    /// it has restarted in between.
    /// </summary>
    private bool PrecedesJoin(SentMessage message) =>
        topic.IsDurable && message.Attempts[0].At < _firstCopyAt
        && World.Accidents.HaveIsolatedStart(Joiner!);

    private void CheckOrder(SentMessage message, bool isLate)
    {
        // The manual exempts entries that were deleted, skipped or withdrawn, and what they imply.
        if (_effects.TryGetValue(message, out var effect) && !isLate && topic.KeepsAll
            && !World.Accidents.Include(FaultKinds.DiskLoss))
        {
            topic.Fail("order", $"{reader} got {effect} before its cause {message}.");
        }

        foreach (var cause in message.Causes)
        {
            _effects.TryAdd(cause, message);
        }
    }
}
