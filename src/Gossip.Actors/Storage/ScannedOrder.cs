using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>Answers by reading the topic, for the memory store and for custom stores.</summary>
internal sealed class ScannedOrder(IEntryStore store) : IOrderIndex
{
    private const int PageEntries = 1024;
    private const int PageBytes = 1024 * 1024;

    public async Task<ImmutableArray<(LogId Log, SeqRange Slots)>> SlotsAfterAsync(
        TopicId topic, long position, CancellationToken stop)
    {
        var slots = ImmutableArray.CreateBuilder<(LogId, SeqRange)>();
        var begun = new HashSet<LogId>();
        await ScanAsync(topic, position, long.MaxValue, Visit, stop).ConfigureAwait(false);
        return slots.DrainToImmutable();

        void Visit(DeliveredEntry delivered)
        {
            var (log, seq) = delivered.Entry.Dot;
            if (delivered.IsLate || begun.Add(log))
            {
                slots.Add((log, new(seq, delivered.IsLate ? seq : Dot.SeqMax)));
            }
        }
    }

    public async Task<ImmutableArray<Dot>> FirstSinceAsync(
        TopicId topic, long time, CancellationToken stop)
    {
        var first = new Dictionary<LogId, long>();
        await ScanAsync(topic, 0, long.MaxValue, Visit, stop).ConfigureAwait(false);
        return [.. first.Select(log => new Dot(log.Key, log.Value))];

        void Visit(DeliveredEntry delivered)
        {
            var header = delivered.Entry.Header;
            if (header.Time >= time
                && header.Seq < first.GetValueOrDefault(header.Log, long.MaxValue))
            {
                first[header.Log] = header.Seq;
            }
        }
    }

    public async Task<ImmutableArray<EntryOutline>> BeforeAsync(
        TopicId topic, long position, int max, CancellationToken stop)
    {
        // Positions may be empty, so the distance grows until it spans enough entries.
        for (var distance = Math.Max(max, 1L); ; distance *= 2)
        {
            var found = new List<EntryOutline>();
            var after = Math.Max(0, position - 1 - distance);
            await ScanAsync(
                topic, after, position,
                d => found.Add(new(d.Position, d.Entry.MessageCount, d.Entry.Size)), stop)
                .ConfigureAwait(false);
            if (found.Count >= max || after == 0)
            {
                return [.. found.TakeLast(max).Reverse()];
            }
        }
    }

    public async Task<ImmutableArray<EntryCount>> CountPageAsync(
        TopicId topic, SeqRange positions, CancellationToken stop)
    {
        var page = await store.ReadDeliveredAsync(
            topic, positions.First - 1, MessageTally.PageOf(positions), PageBytes, stop)
            .ConfigureAwait(false);
        return [.. page.Select(delivered => CountOf(delivered.Position, delivered.Entry))];
    }

    public async Task<ImmutableArray<EntryCount>> CountPageAsync(
        TopicId topic, LogId log, SeqRange slots, CancellationToken stop)
    {
        var page = await store
            .ReadAsync(topic, log, slots, MessageTally.PageOf(slots), PageBytes, stop)
            .ConfigureAwait(false);
        return [.. page.Select(entry => CountOf(entry.Header.Seq, entry))];
    }

    private static EntryCount CountOf(long number, Entry entry) =>
        new(number, entry.MessageCount, entry.Header.Time);

    private async Task ScanAsync(
        TopicId topic, long after, long before, Action<DeliveredEntry> visit,
        CancellationToken stop)
    {
        while (after < before - 1
            && await store.ReadDeliveredAsync(topic, after, PageEntries, PageBytes, stop)
                .ConfigureAwait(false) is [.., var last] page)
        {
            foreach (var delivered in page.TakeWhile(d => d.Position < before))
            {
                visit(delivered);
            }

            after = last.Position;
        }
    }
}
