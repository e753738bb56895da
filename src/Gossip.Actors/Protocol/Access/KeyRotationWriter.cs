namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Writes the entries that end this node's logs in a topic and name the key that replaces its own:
/// one for each log, under every invitation. Where nothing was written, the end is a log's first
/// entry. All of them go into one commit.
/// </summary>
internal sealed class KeyRotationWriter(TopicState topic, LocalAuthor author, LocalLogs own)
{
    private Signal.Rotate? _asked;

    /// <summary>Whether a rotation was asked for and no publish is waiting any more.</summary>
    public bool IsDue => _asked is not null && own.IsIdle;

    public void Ask(Signal.Rotate asked, Outbox outbox)
    {
        if (_asked is not null)
        {
            outbox.Add(new Effect.Decline(
                asked.Call, "topic-busy",
                "This topic is already being transferred to a new node key. Wait for that to "
                + "finish."));
            return;
        }

        _asked = asked;
    }

    /// <summary>
    /// Returns the entries that end this node's logs, for the next commit; with that the call is
    /// answered. Where it was done before there are none, and the call is answered now.
    /// </summary>
    public Entry[] Write(CausalPast past, ClockReading now, Outbox outbox)
    {
        var (_, call, successor) = _asked!;
        _asked = null;
        Entry[] ends = [.. Open().Select(log => End(log, successor, past, now))];
        if (ends.Length == 0)
        {
            outbox.Add(new Effect.Acknowledge(call, []));
        }
        else
        {
            topic.Next.Rotation = (call, [.. ends.Select(e => new Receipt(e.Id, e.Dot, 0, 0))]);
        }

        return ends;
    }

    /// <summary>
    /// The logs to end, as they are before the first one ends. Not those of earlier incarnations:
    /// after a restore peers may hold more of them, and an end here would be a fork.
    /// </summary>
    private LogId[] Open() =>
    [
        .. topic.Permissions.RotatesUnder(author.Did).SelectMany(invitation =>
        {
            LogId[] open = [.. topic.Logs.ReadOnlyValues
                .Where(s => s.Log.Author.Equals(author.Did) && s.Log.Invitation == invitation
                    && s.Log.Incarnation == own.Incarnation && s.CanGoOn && s.Holdings.Last > 0)
                .Select(s => s.Log)];
            return open.Length > 0 || topic.Policy.IsRotated(invitation, author.Did)
                ? open
                : [new LogId(author.Did, author.Draw(), invitation)];
        }),
    ];

    private Entry End(LogId log, ISigner successor, CausalPast past, ClockReading now)
    {
        var state = topic.Logs.GetValueOrDefault(log) ?? new(log);
        var header = new Header
        {
            Network = author.Self.Network,
            Topic = topic.Id,
            Log = log,
            Seq = state.Holdings.Last + 1,
            Prev = state.HeadId,
            Clock = new DependencyChooser(topic, log).Next(past, beginsSegment: false),
            Time = Math.Max(own.Content.TimeAt(now), own.Policy.Time),
            PayloadCount = 0,
            PayloadBytes = 0,
            PayloadHash = Hash.OfBytes([]),
            IsEnd = true,
            IsPolicy = topic.IsPolicyLog(log),
        };
        var signature = successor.Sign(KeyRotationStatement.StatementOf(header));
        return Entry.Sign(
            header with { Statement = new(successor.Self, signature) },
            Array.Empty<byte>(),
            author.Signer);
    }
}
