namespace Gossip.Actors.Storage;

/// <summary>
/// What a store can do beyond <see cref="IEntryStore"/>. A built-in store lists its features once,
/// when it is opened, and a <see cref="DelegatingStore"/> passes them on. A feature that a store
/// lacks is null. Ask for a feature here, because a test of the store's type fails for a wrapper.
/// </summary>
internal sealed record StoreFeatures
{
    private static readonly StoreFeatures None = new();

    /// <summary>A store that has features.</summary>
    internal interface ISource
    {
        StoreFeatures Features { get; }
    }

    public IMessageIdStore? MessageIds { get; init; }

    public IRecoveredKeyStore? RecoveredKeys { get; init; }

    public IGroupStore? Groups { get; init; }

    public ITopicRemovalStore? TopicRemoval { get; init; }

    public IEntryAgeStore? EntryAges { get; init; }

    /// <summary>
    /// The database that holds the entries. It has an index of their order, keeps the names of
    /// topic actors, and detects damage and restores.
    /// </summary>
    public SqlStore? Database { get; init; }

    /// <summary>Whether the entries end with the process.</summary>
    public bool IsInMemory { get; init; }

    /// <summary>Whether the node only shows what other nodes have stored, and deletes nothing.
    /// </summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The store in which release 228347b may have left the states of actors.</summary>
    public SqliteStore? FormerActors { get; init; }

    /// <summary>Prepares a store that an earlier node in this process has used.</summary>
    public Action? Reopen { get; init; }

    public static StoreFeatures Of(IEntryStore store) => (store as ISource)?.Features ?? None;

    /// <summary>Returns the features that all built-in stores have.</summary>
    public static StoreFeatures OfBuiltIn<TStore>(TStore store)
        where TStore : IMessageIdStore, IRecoveredKeyStore, IGroupStore, ITopicRemovalStore,
            IEntryAgeStore
    {
        return new()
        {
            MessageIds = store,
            RecoveredKeys = store,
            Groups = store,
            TopicRemoval = store,
            EntryAges = store,
        };
    }

    /// <summary>Names the missing features whose absence an application would notice.</summary>
    public string[] DescribeMissing()
    {
        (object? Feature, string Name)[] all =
        [
            (MessageIds, "deduplication by message id"),
            (RecoveredKeys, "recovery of publish keys after a restore"),
            (Groups, "stored progress of consumer groups"),
            (TopicRemoval, "leaving and purging topics, erasing a part of an entry"),
            (EntryAges, "retention of single entries"),
        ];
        return [.. all.Where(row => row.Feature is null).Select(row => row.Name)];
    }
}
