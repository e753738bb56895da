namespace Gossip.Actors.Features.SharedDatabase.Viewing;

/// <summary>
/// The store of a node that only shows a shared database. Its sessions are read-only, and it drops
/// the marks that a node keeps for its own next start. See docs/internals/seats.md.
/// </summary>
internal sealed class ViewerStore
    : SharedStore, IEntryStore, IEntryAgeStore, StoreFeatures.ISource
{
    /// <summary>An instance needs about as long to follow what has made a commit due.</summary>
    private static readonly TimeSpan CommitWait = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time;
    private readonly StoreFeatures _features;

    private ViewerStore(ViewedDatabase database, ViewerSession session, TimeProvider time)
        : base(database, session, new(session, time), database.Name, movedReason: null)
    {
        (Database, _time) = (database, time);
        _features = StoreFeatures.OfBuiltIn(this) with
        {
            Database = this,
            Groups = null,
            IsReadOnly = true,
        };
    }

    public ViewedDatabase Database { get; }

    /// <summary>A fault means that messages cannot be stored. The jobs report failed reads.
    /// </summary>
    string? IEntryStore.Fault => null;

    StoreFeatures StoreFeatures.ISource.Features => _features;

    /// <param name="connection">A valid connection string.</param>
    /// <param name="network">Null for the only network.</param>
    /// <param name="viewer">The key of the node.</param>
    /// <param name="time">The node's clock.</param>
    /// <exception cref="GossipException">options-invalid.</exception>
    /// <exception cref="StoreException">Says what is wrong and what to do.</exception>
    public static ViewerStore Open(
        string connection, string? network, Did viewer, TimeProvider time)
    {
        var connections = new PostgresConnections(new(connection)) { MayBeReadOnly = true };
        var database = new ViewedDatabase(connections, "");
        ViewerSession? session = null;
        try
        {
            using (var first = database.OpenReader())
            {
                database = new(connections, ViewedNetwork.Choose(first, database.Name, network));
            }

            session = new(database, viewer);
            var clock = new StoreClock(session, time);
            return new(database, session, time) { Clock = clock };
        }
        catch (Exception e)
        {
            session?.Dispose();
            throw database.Map(e);
        }
    }

    /// <summary>Leaves any change to the instances, and then loads what they have done.</summary>
    public override async Task<StoreNews> ExchangeAsync(TopicCommit commit, long generation)
    {
        if (commit.OnlyFollows)
        {
            return await base.ExchangeAsync(commit, generation).ConfigureAwait(false);
        }

        await Task.Delay(CommitWait, _time).ConfigureAwait(false);
        return StoreNews.Refused;
    }

    public override Task WriteReaderAsync(
        TopicId topic, ConsumerOffset reader, CancellationToken stop) => Task.CompletedTask;

    public override Task RemoveReaderAsync(TopicId topic, string name, CancellationToken stop) =>
        Task.CompletedTask;

    async Task IEntryStore.JoinAsync(TopicRef topic, TopicCommit? first, CancellationToken stop)
    {
        if (!(await TopicsAsync(stop).ConfigureAwait(false)).Contains(topic))
        {
            throw new StoreException(
                StoreFault.ReadOnly, $"The database '{Description}' has no topic '{topic.Name}'.");
        }
    }

    Task IEntryAgeStore.WriteOutagesAsync(string outages, CancellationToken stop) =>
        Task.CompletedTask;

    private protected override Task CloseAsync() => Writer.CloseAsync(_ => { });
}
