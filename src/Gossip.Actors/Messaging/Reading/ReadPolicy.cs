namespace Gossip.Actors.Messaging.Reading;

/// <summary>
/// Says which steps of the <see cref="IncomingPipeline"/> apply to a reader. The static members are
/// the policies of all kinds of readers, each with the reason why it differs.
/// </summary>
internal sealed record ReadPolicy
{
    /// <summary>For readers of messages, which get each message once and with a cursor.</summary>
    public static readonly ReadPolicy Messages = new()
    {
        FindsCopies = true,
        HidesGroupRetries = true,
        HidesSnapshots = true,
        HidesExpired = true,
        HasCursors = true,
    };

    /// <summary>For readers of entries and positions, which show what this node stores.</summary>
    public static readonly ReadPolicy Entries = new();

    /// <summary>For HTTP streams by position, which show all copies of unexpired messages.
    /// </summary>
    public static readonly ReadPolicy PositionStream = new() { HidesExpired = true };

    /// <summary>The same for a stream whose client may resume at another node.</summary>
    public static readonly ReadPolicy PortableStream = PositionStream with { HasCursors = true };

    /// <summary>
    /// A topic actor gets expired messages, because a replay must lead to the same state. For the
    /// same reason, its feed finds copies by <see cref="Copies"/>, and stores what it has found.
    /// </summary>
    public static readonly ReadPolicy TopicActor =
        new() { HidesGroupRetries = true, HidesSnapshots = true };

    /// <summary>Hides only the later copies of a message.</summary>
    public static readonly ReadPolicy Copies = new() { FindsCopies = true };

    /// <summary>
    /// What a consumer group may pass over depends on the progress and the filters of its other
    /// workers, so its own rules decide that from the copies. An unreadable message
    /// fails like any other, so that it becomes a dead letter and is not lost. A message can
    /// expire while it is queued, so the worker checks that when it fetches the message.
    /// </summary>
    public static readonly ReadPolicy Group =
        new() { FindsCopies = true, OnUnreadable = UnreadableAction.Throw };

    /// <summary>Null selects all messages.</summary>
    public PayloadFilter? Filter { get; init; }

    /// <inheritdoc cref="TopicReader.PageBytes"/>
    public int PageBytes { get; private init; } = TopicReader.DefaultPageBytes;

    /// <summary>Whether the copies of a message id are looked up, so as to hide them.</summary>
    public bool FindsCopies { get; private init; }

    /// <summary>Whether dead letters that were published again for a group are hidden.</summary>
    public bool HidesGroupRetries { get; private init; }

    /// <summary>Whether the snapshots of a latest-value topic are hidden.</summary>
    public bool HidesSnapshots { get; private init; }

    /// <summary>Whether expired messages are passed over and counted.</summary>
    public bool HidesExpired { get; private init; }

    /// <summary>Whether each message has a cursor.</summary>
    public bool HasCursors { get; private init; }

    private UnreadableAction OnUnreadable { get; init; } = UnreadableAction.Skip;

    private bool SkipsUnknownTypes { get; init; }

    /// <exception cref="ArgumentException">The filter is not valid.</exception>
    public static ReadPolicy Of(SubscribeOptions options) => Messages with
    {
        Filter = options.Filter?.ToFilter(),
        PageBytes = options.PageBytes ?? TopicReader.DefaultPageBytes,
        OnUnreadable = options.ActionAtUnreadable,
    };

    public static ReadPolicy OfGroup(bool skipsUnknownTypes) =>
        Group with { SkipsUnknownTypes = skipsUnknownTypes };

    /// <summary>Decides what the reader does at a message that it cannot decode.</summary>
    public UnreadableAction ActionFor(UnreadableMessageException error)
    {
        // No later version could read a message that names no type.
        var wouldWaitForever = OnUnreadable == UnreadableAction.Wait && error.TypeName is null;
        return wouldWaitForever || (SkipsUnknownTypes && error.IsTypeUnknown)
            ? UnreadableAction.Skip
            : OnUnreadable;
    }
}
