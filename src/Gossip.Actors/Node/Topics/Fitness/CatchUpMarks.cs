namespace Gossip.Actors.Node.Topics.Fitness;

/// <summary>
/// Remembers across restarts that a topic's first catch-up has not ended. A topic without a mark
/// has caught up, which is also true of the stores of earlier releases.
/// </summary>
internal sealed class CatchUpMarks(IEntryStore store)
{
    private const string Name = TopicMarks.CatchingUp;

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<CatchUpMark> ReadAsync(TopicId topic, CancellationToken stop) =>
        await store.FindReaderAsync(topic, Name, stop).ConfigureAwait(false) switch
        {
            null => CatchUpMark.None,
            { Position: 0 } => CatchUpMark.Unfinished,
            { Position: 2 } => CatchUpMark.Repeated,
            _ => CatchUpMark.TimedOut,
        };

    /// <summary>Whether another seat has caught up in a topic whose entries this one shares.
    /// </summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<bool> IsInheritedAsync(TopicRef topic, CancellationToken stop) =>
        !topic.Name.IsInMemory && StoreFeatures.Of(store).Database is SharedStore shared
        && await shared.Writer
            .WithAsync(
                (session, _) => SeatSubscriptions.IsMissingInAnother(session, topic.Id, Name), stop)
            .ConfigureAwait(false);

    /// <summary>
    /// Adds a topic to the store. A database writes its mark in the same commit, because a crash in
    /// between would leave an empty topic that counts as caught up.
    /// </summary>
    /// <exception cref="StoreException">The store cannot write.</exception>
    public async Task JoinAsync(
        TopicRef topic, TopicCommit? first, bool isUnfinished, CancellationToken stop)
    {
        var isAtomic = StoreFeatures.Of(store).Database is not null;
        if (isUnfinished && isAtomic)
        {
            first ??= new() { Topic = topic.Id, Number = 0 };
            first = first with { NewSubscription = Name };
        }

        await store.JoinAsync(topic, first, stop).ConfigureAwait(false);
        if (isUnfinished && !isAtomic)
        {
            await WriteAsync(topic.Id, CatchUpMark.Unfinished).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Gives topics the same mark. A database removes many in one commit, because all topics of a
    /// new node catch up together.
    /// </summary>
    /// <exception cref="StoreException">The store cannot write.</exception>
    public async Task WriteAsync(IEnumerable<TopicRef> topics, CatchUpMark mark)
    {
        var database = mark == CatchUpMark.None ? StoreFeatures.Of(store).Database : null;
        var isInDatabase = topics.ToLookup(
            topic => database is not null && !topic.Name.IsInMemory, topic => topic.Id);
        foreach (var topic in isInDatabase[false])
        {
            await WriteAsync(topic, mark).ConfigureAwait(false);
        }

        if (isInDatabase.Contains(true))
        {
            await database!.RemoveReadersAsync([.. isInDatabase[true]], Name).ConfigureAwait(false);
        }
    }

    private async Task WriteAsync(TopicId topic, CatchUpMark mark)
    {
        try
        {
            var position = mark == CatchUpMark.TimedOut ? 1 : 0;
            var write = mark == CatchUpMark.None
                ? store.RemoveReaderAsync(topic, Name, CancellationToken.None)
                : store.WriteReaderAsync(topic, new(Name, position), CancellationToken.None);
            await write.ConfigureAwait(false);
        }
        catch (InvariantException)
        {
            // The topic was left meanwhile.
        }
    }
}

internal enum CatchUpMark
{
    None,
    Unfinished,

    /// <summary>No member answered, and the node went on without one.</summary>
    TimedOut,

    /// <summary>Release 0.5.0 has stored it; see <see cref="TrackedTopic.RepeatsCatchUp"/>.
    /// </summary>
    Repeated,
}
