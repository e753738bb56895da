using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>Reads topics for consumer groups.</summary>
internal sealed class GroupTopicReader(IncomingPipeline incoming, DeliveryWatermarks watermarks)
{
    public ExpiryCheck Expiry => incoming.Expiry;

    public PatternReview Patterns => incoming.Patterns;

    /// <summary>Reads a page with the buckets that its messages have in a group.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<GroupPage> ReadAsync(GroupEffect.Read read, CancellationToken stop) =>
        ReadAsync(read, Buckets.AreKeylessIn(read.Group.Name), stop);

    /// <summary>Reads a page for a caller that does not use the buckets.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<GroupPage> ReadAsync(TopicId topic, long after, CancellationToken stop) =>
        ReadAsync(new(new(topic, ""), 0, after), isKeyless: false, stop);

    /// <summary>Returns the readable copies of an entry's messages, by their index.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<ILookup<int, MessageCopy>?> CopiesOfAsync(
        TopicId topic, Entry entry, CancellationToken stop)
    {
        var selected = await incoming.SelectionOf(topic, ReadPolicy.Group)
            .SelectAsync(new DeliveredEntry(0, entry), stop).ConfigureAwait(false);
        return selected.Copies;
    }

    /// <summary>
    /// Whether a message was erased or withdrawn since it was read, which may be long ago. The
    /// store is asked only if something in the topic was.
    /// </summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async ValueTask<bool> IsRemovedAsync(
        TopicId topic, GroupEntry entry, int index, CancellationToken stop)
    {
        var removals = watermarks.RemovalsOf(topic);
        if (entry.Removals != removals)
        {
            var stored = await incoming.ReaderOf(topic).FindAsync(entry.Position, stop)
                .ConfigureAwait(false);
            if (stored is null or { IsErased: true })
            {
                return true;
            }

            entry.Erased = Erasure.Of(stored)?.Indexes;
            entry.Removals = removals;
        }

        return entry.Erased?.Contains(index) == true;
    }

    /// <summary>Waits for an entry after a position, and returns the newest position.</summary>
    public async Task<long> WatchAsync(TopicId topic, long after, CancellationToken stop)
    {
        await watermarks.WaitBeyondAsync(topic, after, stop).ConfigureAwait(false);
        return watermarks.Of(topic);
    }

    /// <inheritdoc cref="TopicFrontiers.LocateAsync(MessageFrontier, ulong, CancellationToken)"/>
    public Task<long> LocateAsync(
        TopicId topic, ulong buckets, MessageFrontier seen, CancellationToken stop) =>
        incoming.FrontiersOf(topic).LocateAsync(seen, buckets, stop);

    /// <inheritdoc cref="TopicFrontiers.Delivered"/>
    public MessageFrontier Delivered(TopicId topic) => incoming.FrontiersOf(topic).Delivered;

    /// <inheritdoc cref="TopicFrontiers.ListLogs"/>
    public Dictionary<LogKey, LogId> LogsOf(TopicId topic) =>
        incoming.FrontiersOf(topic).ListLogs();

    /// <summary>Returns the delivered entries that this node still holds.</summary>
    public MessageFrontier Readable(TopicId topic) =>
        Delivered(topic).Except(incoming.FrontiersOf(topic).Missing);

    /// <summary>The messages that are delivered here, and that a group has not finished.</summary>
    public MessageFrontier WaitingFor(GroupId id, GroupState state) =>
        Readable(id.Topic).Except(state.Progress);

    public long LagOf(GroupId id, GroupState state) => WaitingFor(id, state).CountEntries();

    /// <summary>Returns the messages that lie before a start.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<MessageFrontier> BeforeAsync(
        TopicRef topic, StartAt start, CancellationToken stop)
    {
        if (start is StartAt.Next)
        {
            return Delivered(topic.Id);
        }

        var found = await incoming.FindStartAsync(topic.Name, start, stop).ConfigureAwait(false);
        return found.Cursor?.Seen
            ?? (await incoming.FrontiersOf(topic.Id).BeforeAsync(found.Offset, stop)
                .ConfigureAwait(false)).Intersect(Readable(topic.Id));
    }

    private async Task<GroupPage> ReadAsync(
        GroupEffect.Read read, bool isKeyless, CancellationToken stop)
    {
        var (topic, after) = (read.Group.Topic, read.Position);
        var removals = watermarks.RemovalsOf(topic);
        var page = await incoming.ReaderOf(topic, read.BytesMax, read.EntriesMax)
            .ReadPageAsync(after, watermarks.DisturbancesOf(topic), stop).ConfigureAwait(false);
        var keys = page.Entries.Select(delivered => delivered.Entry.Header.Log).Distinct()
            .ToDictionary(log => log, LogKey.Of);
        var selection = incoming.SelectionOf(topic, ReadPolicy.Group);
        var entries = ImmutableArray.CreateBuilder<GroupEntry>(page.Entries.Length);
        foreach (var delivered in page.Entries)
        {
            var (position, entry) = delivered;
            var selected = await selection.SelectAsync(delivered, stop).ConfigureAwait(false);
            entries.Add(new(position, keys[entry.Header.Log], entry, selected.Payloads, isKeyless)
            {
                IsLate = delivered.IsLate,
                Removals = removals,
                Copies = selected.Copies,
                Originals = selected.Originals,
            });
        }

        return new(after, page.Through, entries.MoveToImmutable());
    }
}
