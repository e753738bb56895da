using System.Globalization;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Reads vector clocks from this node's store, and compares messages by them.</summary>
internal sealed class CausalityInquiry(StoreAccess storage, NodeReadModel status)
{
    /// <summary>
    /// The reads of the store for one clock, so that a trace stays quick in a large topic. That
    /// suffices to reach a full clock in each of 32 logs, or to pass a thousand short logs.
    /// </summary>
    private const int ClockPagesMax = 1024;

    /// <summary>With this many digits, only a few entries of all topics share a prefix.</summary>
    private const int IdDigitsMin = 8;
    private const int CandidatesMax = 64;

    /// <summary>Returns the order of two messages, and the reason if it is unknown.</summary>
    /// <exception cref="GossipException">entry-invalid, entry-ambiguous, store-….</exception>
    public async Task<(CausalOrder Order, string? Reason)> CompareAsync(
        TopicId topic, string firstId, string secondId, CancellationToken stop)
    {
        var first = await FindMessageAsync(topic, firstId, stop).ConfigureAwait(false);
        var second = await FindMessageAsync(topic, secondId, stop).ConfigureAwait(false);
        if (first is null || second is null)
        {
            var reason = $"This node has no message {(first is null ? firstId : secondId)} in the "
                + "topic. It may not have arrived yet, or it was deleted or withdrawn.";
            return (CausalOrder.Unknown, reason);
        }

        var order = first.Slot == second.Slot
            ? CompareIndexes(first.Index, second.Index)
            : await CompareEntriesAsync(topic, first.Slot, second.Slot, stop).ConfigureAwait(false);
        return order switch
        {
            ClockOrder.Before => (CausalOrder.Before, null),
            ClockOrder.After => (CausalOrder.After, null),
            ClockOrder.Concurrent => (CausalOrder.Concurrent, null),
            ClockOrder.Equal => (CausalOrder.Same, null),
            _ => (CausalOrder.Unknown,
                "Entries that could connect the two messages were deleted, lost or withdrawn."),
        };
    }

    /// <summary>Finds the vector clock of a stored entry, as far as the store shows it.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<CausalHistory> ReadClockAsync(TopicId topic, Dot slot, CancellationToken stop)
    {
        var history = new CausalHistory(slot, EndsOf(topic));
        for (var pages = 0; pages < ClockPagesMax; pages++)
        {
            if (await ExtendAsync(topic, history, stop).ConfigureAwait(false) is not { } headers)
            {
                break;
            }

            Array.ForEach(headers, history.SkipPastOfFullClock);
        }

        return history;
    }

    private static ClockOrder CompareIndexes(int first, int second) =>
        first < second ? ClockOrder.Before
        : first > second ? ClockOrder.After
        : ClockOrder.Equal;

    private async Task<ClockOrder?> CompareEntriesAsync(
        TopicId topic, Dot firstSlot, Dot secondSlot, CancellationToken stop)
    {
        var endOf = EndsOf(topic);
        var first = new CausalHistory(firstSlot, endOf);
        var second = new CausalHistory(secondSlot, endOf);
        var hasAdvanced = true;
        while (hasAdvanced && first.CompareTo(second) is null)
        {
            var ofFirst = await ExtendAsync(topic, first, stop).ConfigureAwait(false);
            var ofSecond = await ExtendAsync(topic, second, stop).ConfigureAwait(false);
            hasAdvanced = ofFirst is not null || ofSecond is not null;
        }

        return first.CompareTo(second);
    }

    /// <summary>Adds a page to a history, and returns it. Returns null if none was left.</summary>
    private async Task<Header[]?> ExtendAsync(
        TopicId topic, CausalHistory history, CancellationToken stop)
    {
        if (history.NextPage() is not var (log, slots))
        {
            return null;
        }

        var headers = await ReadHeadersAsync(topic, log, slots, stop).ConfigureAwait(false);
        history.AddPage(log, slots, headers);
        return headers;
    }

    /// <summary>Ignores other topics, because the caller's token may be limited to one.</summary>
    private async Task<MessagePlace?> FindMessageAsync(
        TopicId topic, string id, CancellationToken stop)
    {
        var (lowest, highest, index) = ParseId(id);
        var candidates = await storage
            .AskAsync(store => store.LocateAsync(lowest, highest, CandidatesMax, stop))
            .ConfigureAwait(false);
        var found = candidates.RemoveAll(entry => entry.Topic != topic);
        if (found.Length > 1)
        {
            throw EntrySearch.Ambiguous(id, found);
        }

        if (found is not [{ Position: > 0, Dot: var slot }] || slot.Seq >= EndsOf(topic)(slot.Log))
        {
            return null;
        }

        var headers = await ReadHeadersAsync(topic, slot.Log, new(slot.Seq, slot.Seq), stop)
            .ConfigureAwait(false);
        return headers is [var header] && index < header.PayloadCount ? new(slot, index) : null;
    }

    private static (EntryId Lowest, EntryId Highest, int Index) ParseId(string id)
    {
        var parts = id.Trim().Split(':', 2);
        var indexText = parts.Length == 2 ? parts[1] : "0";
        return parts[0].Length >= IdDigitsMin
            && EntrySearch.ParsePrefix(parts[0]) is var (lowest, highest)
            && int.TryParse(
                indexText, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? (lowest, highest, index)
            : throw new GossipException(
                GossipErrorCodes.EntryInvalid,
                $"'{id}' does not identify a stored message. Specify ENTRY or ENTRY:INDEX, where "
                + $"ENTRY has at least the first {IdDigitsMin} lower-case hexadecimal digits of an "
                + "entry's id. In .NET, pass the message's Id, not its MessageId.");
    }

    private async Task<Header[]> ReadHeadersAsync(
        TopicId topic, LogId log, SeqRange slots, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var headers = await storage
            .AskAsync(store => store.ReadHeadersAsync(topic, log, slots, (int)slots.Count, stop))
            .ConfigureAwait(false);
        return [.. headers.Select(signed => signed.Header)];
    }

    private Func<LogId, long> EndsOf(TopicId topic)
    {
        var delivery = status.Latest<StatusView.Delivery>(topic);
        return log => delivery?.EndOf(log) ?? long.MaxValue;
    }

    private sealed record MessagePlace(Dot Slot, int Index);
}
