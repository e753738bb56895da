using System.Runtime.CompilerServices;

namespace Gossip.Actors.Messaging.Reading;

/// <summary>One reader's pass through a topic, from its start. Not thread-safe.</summary>
internal sealed class ReadSession(
    TopicReader reader, CursorReader cursor, MessageSelection selection)
{
    public MessageSelection Selection => selection;

    /// <inheritdoc cref="CursorReader.Position"/>
    public long Position => cursor.Position;

    /// <inheritdoc cref="CursorReader.Cursor"/>
    public string Cursor => cursor.Cursor;

    /// <inheritdoc cref="CursorReader.FollowAsync"/>
    public async IAsyncEnumerable<IncomingEntry> FollowAsync(
        ReaderProgress progress, [EnumeratorCancellation] CancellationToken stop)
    {
        await foreach (var entry in cursor.FollowAsync(progress, stop).ConfigureAwait(false))
        {
            yield return await selection.SelectAsync(entry, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Reads at least what the topic holds now, and ends however fast it grows.</summary>
    public async IAsyncEnumerable<IncomingEntry> ReadStoredAsync(
        ReaderProgress progress, [EnumeratorCancellation] CancellationToken stop)
    {
        var end = reader.Newest;
        while (Position < end && await cursor.ReadAsync(reader.PageEntries, stop)
            .ConfigureAwait(false) is [_, ..] page)
        {
            foreach (var entry in page)
            {
                yield return await selection.SelectAsync(entry, stop).ConfigureAwait(false);
                progress.AdvanceTo(entry.Position);
            }
        }
    }

    /// <inheritdoc cref="CursorReader.ReadAsync"/>
    public async Task<IncomingEntry[]> ReadPageAsync(int entriesMax, CancellationToken stop)
    {
        var page = await cursor.ReadAsync(entriesMax, stop).ConfigureAwait(false);
        return await selection.SelectAsync(page, stop).ConfigureAwait(false);
    }
}
