using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Shared;

/// <summary>
/// One seat's view of the tables that all seats of a database share. It shows the entries of a
/// topic only as far as this node has followed it. Otherwise a handler could publish an answer
/// whose clock lacks the question. See docs/internals/one-store.md.
/// </summary>
internal partial class SharedStore : SqlStore, ITopicRemovalStore, IGroupStore
{
    /// <summary>The key in <c>meta</c> of the run in which the seat was last used.</summary>
    private const string MarkKey = "run_mark";

    private readonly ISharedSession _writing;
    private readonly SharedRun _run;
    private long _reloads;
    private int _runningLeaves;

    private protected SharedStore(
        ISqlDatabase database, SqlSession writing, SharedRun run, string description,
        string? movedReason)
        : base(database, writing, new(), movedReason)
    {
        (_writing, _run, Description) = ((ISharedSession)writing, run, description);
        run.Followed = Followed;
    }

    public override string Description { get; }

    public SharedSeat Own => _writing.Seat;

    /// <inheritdoc cref="FollowedTopics.LastDecision"/>
    public string? LastDecision => Followed.LastDecision;

    /// <summary>How often a topic had to be loaded again.</summary>
    public long Reloads => Interlocked.Read(ref _reloads);

    internal override bool HasLostCommits => _writing.HasLostCommits || _run.HasLostEntries;

    private FollowedTopics Followed => Writer.Shared!.Followed;

    /// <param name="database">Its readers' statements must pass <see cref="SeatRows.Apply"/>.
    /// </param>
    /// <param name="writing">An <see cref="ISharedSession"/>, which the store then owns.</param>
    /// <param name="description">See <see cref="IEntryStore.Description"/>.</param>
    /// <param name="time">The node's clock.</param>
    public static SharedStore Open(
        ISqlDatabase database, SqlSession writing, string description, TimeProvider time)
    {
        var run = new SharedRun(writing, time);
        ((ISharedSession)writing).ServerRun = run;
        run.Enter();
        SeatTopicRows.Enter(writing, ((ISharedSession)writing).Seat);
        var moved = writing.GetMeta(MarkKey) is not { } mark || mark == run.Mark
            ? null
            : StoreLoss.Describe(
                $"seat {((ISharedSession)writing).Seat.Id}",
                "the database server was restarted, replaced or restored since the seat was last "
                + "used");
        writing.Transact(() =>
        {
            writing.SetMeta("schema", $"{((ISharedSession)writing).Seat.Format}");
            writing.SetMeta(MarkKey, run.Mark);
        });
        SeatConsumers.Start(writing);
        var clock = new StoreClock(writing, time);
        return new(database, writing, run, description, moved) { Clock = clock };
    }

    /// <summary>
    /// Writes a commit, which may be empty, and returns what other nodes have written. The caller's
    /// code may continue on the store's own thread, and so must not block.
    /// </summary>
    /// <exception cref="StoreException">Nothing was written, or the outcome is unknown.</exception>
    public virtual async Task<StoreNews> ExchangeAsync(TopicCommit commit, long generation)
    {
        Cache.Invalidate(commit);
        var before = Followed.PositionOf(commit.Topic);
        var news = await Writer.ExchangeAsync(commit, generation).ConfigureAwait(false);
        if (!news.MustReload)
        {
            Cache.Follow(commit, news, before);
        }

        return news;
    }

    /// <summary>A state machine can also need a reload that the store has not asked for.</summary>
    public void CountReload() => Interlocked.Increment(ref _reloads);

    /// <summary>Runs a query on a connection for reading.</summary>
    public Task<T> AskAsync<T>(Func<SqlSession, T> query, CancellationToken stop) =>
        Reads.ReadBesideTailAsync(query, stop);

    /// <summary>Runs a transaction that other instances may have to wait for.</summary>
    public Task ChangeAsync(Action<SqlSession> work, CancellationToken stop) => Writer.WriteAsync(
        (session, _) => session.Transact(() =>
        {
            _writing.LimitIdleTime();
            work(session);
        }),
        stop);

    /// <summary>Whether a seat keeps a topic in another row, as that of another region.</summary>
    public bool IsApart(TopicId topic, Did seat) => Followed.IsApart(topic, seat);

    /// <summary>
    /// Whether the author of a followed entry has a seat here. The list of seats can be older than
    /// the entry.
    /// </summary>
    public bool IsSeat(Did author) => Followed.IsSeat(author);

    async Task ITopicRemovalStore.LeaveAsync(TopicRef topic, CancellationToken stop)
    {
        Interlocked.Increment(ref _runningLeaves);
        try
        {
            await ChangeAsync(session => SharedLeaving.Remove(session, Own.Id, topic), stop)
                .ConfigureAwait(false);
        }
        finally
        {
            // A write that fails may still have removed the topic.
            await Writer.DoAsync((_, topics) => topics.Forget(topic.Id), CancellationToken.None)
                .ConfigureAwait(false);
            Followed.Forget(topic.Id);
            Cache.Forget(topic.Id);
            Interlocked.Decrement(ref _runningLeaves);
        }
    }

    Task<ImmutableArray<TopicRef>> ITopicRemovalStore.LeftAsync(CancellationToken stop) =>
        AskAsync(session => SharedLeaving.ReadLeft(session).ToImmutableArray(), stop);

    Task ITopicRemovalStore.DeleteLeftAsync(CancellationToken stop) =>
        SharedLeftovers.DeleteAsync(Writer, only: null, stop);

    Task IGroupStore.RemoveDecisionAsync(
        GroupId group, Predicate<byte[]> isOutdated, CancellationToken stop) =>
        ChangeAsync(session => SharedDecisions.Remove(session, group, isOutdated), stop);

    /// <summary>Lists the topics in which other nodes have written, in one statement.</summary>
    public Task<List<TopicId>> FindChangedAsync(CancellationToken stop) =>
        Reads.ReadBesideTailAsync(Followed.FindChanged, stop);

    /// <summary>Reads the states that all seats have stored for the groups of some topics.
    /// </summary>
    public Task<List<(GroupId Group, byte[] State, long Seat)>> ReadOtherGroupsAsync(
        IEnumerable<TopicId> topics, CancellationToken stop) => Reads.ReadBesideTailAsync(
        session => SqlGroups.ReadOfOtherSeats(session, _writing.Seat.Id, topics), stop);

    /// <summary>
    /// Returns when all that readers can see is durable. A commit of another seat shows even if it
    /// has stopped waiting for a synchronous standby, and only a later write proves that it is
    /// there.
    /// </summary>
    public Task ConfirmOtherSeatsAsync(CancellationToken stop) => Writer.WriteAsync(
        (session, _) => session.Transact(() => { }), stop);

    /// <summary>Reads the seat's own subscriptions together with the <see cref="SharedMarks"/>.
    /// </summary>
    public override Task<ImmutableArray<ConsumerOffset>> ReadersAsync(
        TopicId topic, CancellationToken stop) => Reads.ReadBesideTailAsync(
        session => SqlConsumers.Read(session, topic).AddRange(SharedMarks.Read(session, topic))
            .Sort((one, other) => string.CompareOrdinal(one.Name, other.Name)),
        stop);

    public override Task<ConsumerOffset?> FindReaderAsync(
        TopicId topic, string name, CancellationToken stop) => TopicMarks.IsShared(name)
        ? Reads.ReadBesideTailAsync(session => SharedMarks.Find(session, topic, name), stop)
        : base.FindReaderAsync(topic, name, stop);

    public override Task WriteReaderAsync(
        TopicId topic, ConsumerOffset reader, CancellationToken stop) =>
        TopicMarks.IsShared(reader.Name)
            ? Writer.WriteAsync(
                (session, all) => SharedMarks.Write(session, all.Get(topic, topic).Number, reader),
                stop)
            : base.WriteReaderAsync(topic, reader, stop);

    public override Task RemoveReaderAsync(TopicId topic, string name, CancellationToken stop) =>
        Writer.WriteAsync(
            TopicMarks.IsShared(name)
                ? (session, _) => SharedMarks.Remove(session, topic, name)
                : (session, _) => SeatSubscriptions.Remove(session, topic, name),
            stop);

    internal override bool MustHave(TopicId topic) =>
        Volatile.Read(ref _runningLeaves) == 0 && Followed.Has(topic);

    private protected override long BoundOf(TopicId topic) => Followed.PositionOf(topic);

    private protected override long Clip(TopicId topic, long position)
    {
        if (position <= BoundOf(topic))
        {
            return position;
        }

        Observer?.NoteNews(topic);
        return 0;
    }

    private protected override Task ConfirmCommitsAsync(CancellationToken stop) =>
        _writing.ConfirmAsync(Writer, stop);

    /// <summary>A writer that has reconnected has found its last commit, so nothing was lost.
    /// </summary>
    private protected override Task CloseAsync() =>
        Writer.CloseAsync(session => session.Transact(() => session.SetMeta(MarkKey, _run.Mark)));
}
