using System.Runtime.CompilerServices;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Node.Topics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.MessageRows;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Reads pages of a topic's messages in either direction. A place between two messages is named by
/// the later one.
/// </summary>
/// <param name="reader">Reads the topic.</param>
/// <param name="newest">The topic's last position.</param>
/// <param name="filter">Selects the messages; null selects all.</param>
internal sealed class MessageBrowser(TopicReader reader, long newest, PayloadFilter? filter)
{
    /// <summary>The messages of a page, which fit on one screen.</summary>
    public int PageMessages { get; init; } = 20;

    /// <summary>
    /// The entries that one request searches for a filter, so that it ends within about a second.
    /// The page then says how far the search got, and the next request continues there.
    /// </summary>
    public int SearchEntriesMax { get; init; } = 10_000;

    /// <summary>The same limit, in bytes of messages.</summary>
    public long SearchBytesMax { get; init; } = 32 * 1024 * 1024;

    /// <summary>The place after the newest message.</summary>
    public MessagePosition End => new(newest + 1, 0);

    private int ReadEntries => filter is null ? PageMessages + 1 : 500;

    /// <summary>Returns the messages before a place.</summary>
    public async Task<MessagePageShape> BeforeAsync(MessagePosition place, CancellationToken stop)
    {
        place = place.Position > newest ? End : place;
        var found = await SearchAsync(Backward(place, stop), at => IsBefore(at, place), true);
        var older = found.Next is not null ? found.Rows[^1].At
            : found.StoppedAt is { } last ? Name(new(last, 0))
            : null;
        return new(
            [.. found.Rows], older, place == End ? null : Name(place), found.Searched, newest);
    }

    /// <summary>Returns the messages from a place on.</summary>
    public async Task<MessagePageShape> FromAsync(MessagePosition place, CancellationToken stop)
    {
        var found = await SearchAsync(Forward(place, stop), at => !IsBefore(at, place), false);
        var newer = found.Next?.At
            ?? (found.StoppedAt is { } last && last < newest ? Name(new(last + 1, 0)) : null);
        var hasOlder = place.Index > 0
            || !(await reader.ReadBeforeAsync(place.Position, 1, stop)).IsEmpty;
        found.Rows.Reverse();
        return new([.. found.Rows], hasOlder ? Name(place) : null, newer, found.Searched, newest);
    }

    private static bool IsBefore(MessagePosition at, MessagePosition place) =>
        (at.Position, at.Index).CompareTo((place.Position, place.Index)) < 0;

    private async Task<Found> SearchAsync(
        IAsyncEnumerable<DeliveredEntry> entries, Func<MessagePosition, bool> isInRange,
        bool isBackward)
    {
        var rows = new List<MessageRowShape>();
        var (count, bytes) = (0, 0L);
        await foreach (var delivered in entries)
        {
            // What is erased is shown as a row, so that it does not look like a gap.
            Payload?[] payloads = delivered.IsErased
                ? [null]
                : NodeStore.ListMessages(delivered.Entry);
            for (var i = 0; i < payloads.Length; i++)
            {
                var index = isBackward ? payloads.Length - 1 - i : i;
                var at = new MessagePosition(delivered.Position, index);
                var payload = payloads[index];
                bytes += SizeOf(payload);
                if (isInRange(at) && IsSelected(payload))
                {
                    var header = delivered.Entry.Header;
                    var row = RowOf(at, header.Time, $"{header.Log.Author}", payload);
                    if (rows.Count == PageMessages)
                    {
                        return new(rows, Next: row);
                    }

                    rows.Add(row);
                }
            }

            if (++count >= SearchEntriesMax || bytes >= SearchBytesMax)
            {
                return new(rows, StoppedAt: delivered.Position, Searched: count);
            }
        }

        return new(rows);
    }

    /// <summary>Includes a fixed cost, because an entry can hold many empty messages.</summary>
    private static long SizeOf(Payload? payload) => payload is null
        ? 0
        : 64 + payload.Data.Length + payload.Headers.Sum(h => h.Key.Length + h.Value.Length);

    private bool IsSelected(Payload? payload) =>
        filter is null || (payload is not null && filter.Matches(payload));

    private async IAsyncEnumerable<DeliveredEntry> Backward(
        MessagePosition place, [EnumeratorCancellation] CancellationToken stop)
    {
        var before = place.Index > 0 ? place.Position + 1 : place.Position;
        while (await reader.ReadBeforeAsync(before, ReadEntries, stop) is { IsEmpty: false } page)
        {
            for (var i = page.Length - 1; i >= 0; i--)
            {
                yield return page[i];
            }

            before = page[0].Position;
        }
    }

    private async IAsyncEnumerable<DeliveredEntry> Forward(
        MessagePosition place, [EnumeratorCancellation] CancellationToken stop)
    {
        var after = place.Position - 1;
        while (await reader.ReadAsync(after, ReadEntries, stop) is { IsEmpty: false } page)
        {
            foreach (var entry in page)
            {
                yield return entry;
            }

            after = page[^1].Position;
        }
    }

    /// <param name="Rows">The messages of the page, in the order of the search.</param>
    /// <param name="Next">The first message that did not fit on the page.</param>
    /// <param name="StoppedAt">The last position read, if a limit ended the search.</param>
    /// <param name="Searched">The number of entries that were read in that case.</param>
    private sealed record Found(
        List<MessageRowShape> Rows, MessageRowShape? Next = null, long? StoppedAt = null,
        int? Searched = null);
}
