using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Tracing;

/// <summary>Reads vector clocks from this node's store, and compares messages by them.</summary>
internal sealed partial class CausalityInquiry(
    StoreAccess storage, NodeReadModel status, ILogger logger)
{
    /// <summary>
    /// The reads of the store for one clock, so that a trace stays quick in a large topic. That
    /// suffices to reach a full clock in each of 32 logs, or to pass a thousand short logs.
    /// </summary>
    private const int ClockPagesMax = 1024;

    /// <summary>
    /// The reads for each of two compared messages, which cover up to half a million entries. The
    /// limit keeps a call within seconds, also if only the whole topic could give the answer.
    /// </summary>
    private const int ComparisonPagesMax = 4096;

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
                + "topic. Check the topic and the index. If they are right, the message has not "
                + "arrived yet, or it was deleted or withdrawn.";
            return (CausalOrder.Unknown, reason);
        }

        return first.Slot == second.Slot
            ? (CompareIndexes(first.Index, second.Index), null)
            : await CompareEntriesAsync(topic, first.Slot, second.Slot, stop).ConfigureAwait(false);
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

    private static CausalOrder CompareIndexes(int first, int second) =>
        first < second ? CausalOrder.Before
        : first > second ? CausalOrder.After
        : CausalOrder.Same;

    private async Task<(CausalOrder Order, string? Reason)> CompareEntriesAsync(
        TopicId topic, Dot firstSlot, Dot secondSlot, CancellationToken stop)
    {
        var endOf = EndsOf(topic);
        var first = new CausalHistory(firstSlot, endOf);
        var second = new CausalHistory(secondSlot, endOf);
        for (var pages = 0; pages < ComparisonPagesMax; pages++)
        {
            if (first.CompareTo(second) is { } order)
            {
                return (ToCausalOrder(order), null);
            }

            var ofFirst = await ExtendAsync(topic, first, stop).ConfigureAwait(false);
            var ofSecond = await ExtendAsync(topic, second, stop).ConfigureAwait(false);
            if (ofFirst is null && ofSecond is null)
            {
                return (CausalOrder.Unknown,
                    "Entries that could connect the two messages were deleted, lost or withdrawn.");
            }
        }

        var limit = $"The search reached its limit of {ComparisonPagesMax} reads for each message.";
        LogLimitReached(logger, firstSlot, secondSlot, limit);
        return (CausalOrder.Unknown, limit);
    }

    private static CausalOrder ToCausalOrder(ClockOrder order) => order switch
    {
        ClockOrder.Before => CausalOrder.Before,
        ClockOrder.After => CausalOrder.After,
        ClockOrder.Equal => CausalOrder.Same,
        _ => CausalOrder.Concurrent,
    };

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
                + "entry's id. In .NET, pass the message's Id, not its MessageId. The receipt of a "
                + "delayed message does not have that id.");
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

    [LoggerMessage(1900, LogLevel.Information,
        "The order of the entries {first} and {second} is unknown. {reason}")]
    private static partial void LogLimitReached(
        ILogger logger, Dot first, Dot second, string reason);

    private sealed record MessagePlace(Dot Slot, int Index);
}
