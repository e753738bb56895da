namespace Gossip.Actors.Messaging.Reading;

/// <summary>
/// Assembles the steps by which messages get from the store to a reader: <see cref="StartFinder"/>
/// finds the start, <see cref="TopicReader"/> reads entries, and <see cref="MessageSelection"/>
/// filters their messages and hides copies. The reader then decodes them with a
/// <see cref="MessageReader{T}"/>. A new kind of reader belongs in the folder Readers; it chooses a
/// <see cref="ReadPolicy"/> and opens a <see cref="ReadSession"/>.
/// </summary>
internal sealed class IncomingPipeline(
    NodeContext node, StoreAccess storage, CarriedTopics topics, DeliveryWatermarks watermarks,
    NodeFacts facts, MessageIdIndex ids, ReaderWatch watch, TopicConditions conditions,
    UnheldEntries unheld)
{
    public ExpiryCheck Expiry { get; private init; } = new(node.Clock, storage);

    public PatternReview Patterns { get; private init; } = new(node.Logger);

    /// <summary>
    /// Returns the pipeline for one subscription or stream. Each of its steps repeats a read that
    /// fails in an outage of the store, so the reader keeps its place and sees no error.
    /// </summary>
    public IncomingPipeline Waiting(CancellationToken stop)
    {
        var waiting = storage.Waiting(node.StoreWaits, stop);
        return new(
            node, waiting, topics, watermarks, facts, ids.With(waiting), watch, conditions, unheld)
        {
            Expiry = new(node.Clock, waiting, Expiry),
            Patterns = Patterns,
        };
    }

    /// <summary>The last position of a topic that can be read.</summary>
    public long NewestOf(TopicName topic) => watermarks.Of(topics.IdOf(topic));

    /// <summary>Records that the application is no mere publisher of a topic.</summary>
    public void NoteReader(TopicName topic) => watch.ReadTopics.TryAdd(topics.IdOf(topic), true);

    public TopicReader ReaderOf(TopicName topic) => ReaderOf(topics.IdOf(topic));

    public TopicReader ReaderOf(
        TopicId topic, int pageBytes = TopicReader.DefaultPageBytes,
        int pageEntries = TopicReader.DefaultPageEntries) => new(storage, watermarks, topic)
        {
            PageBytes = pageBytes,
            PageEntries = pageEntries,
            Watch = watch,
        };

    public TopicFrontiers FrontiersOf(TopicId topic) =>
        new(storage, watermarks, facts, topic, node.Clock, node.Self.Did);

    public MessageSelection SelectionOf(
        TopicId topic, ReadPolicy policy, CursorReader? cursor = null) =>
        new(policy, policy.FindsCopies ? ids.CopiesIn(topic) : null, cursor, Expiry);

    /// <inheritdoc cref="StartFinder.FindAsync"/>
    public async Task<ReadStart> FindStartAsync(
        TopicName name, StartAt start, CancellationToken stop)
    {
        var topic = new TopicRef(topics.IdOf(name), name);
        var catchUp = new CursorCatchUp(node, conditions, topic);
        var finder = new StartFinder(topic, ReaderOf(topic.Id), FrontiersOf(topic.Id), catchUp);
        var found = await finder.FindAsync(start, stop).ConfigureAwait(false);
        if (found is { IsResumed: true, Cursor: { } cursor } && !name.IsInMemory)
        {
            unheld.Check(topic, cursor.Seen);
        }

        return found;
    }

    /// <summary>
    /// Starts a reader. One with a <paramref name="progress"/> is listed among the consumers, and
    /// counts for the node's health, even if opening fails and has to be repeated.
    /// </summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public async Task<ReadSession> OpenAsync(
        TopicName name, ReadStart start, ReadPolicy policy, ReaderProgress? progress,
        CancellationToken stop)
    {
        var topic = new TopicRef(topics.IdOf(name), name);
        Patterns.Check(name, policy.Filter);
        NoteReader(name);
        if (progress is not null)
        {
            watch.Add(progress, topic, start.Offset);
        }

        var reader = ReaderOf(topic.Id, policy.PageBytes);
        var catchUp = new CursorCatchUp(node, conditions, topic);
        var cursor = await CursorReader
            .OpenAsync(topic, reader, FrontiersOf(topic.Id), start, catchUp, node.Time, stop)
            .ConfigureAwait(false);
        return new(reader, cursor, SelectionOf(topic.Id, policy, cursor));
    }
}
