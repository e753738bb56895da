using System.Globalization;

namespace Gossip.Actors.Features.Withdrawals;

/// <summary>
/// Remembers across restarts which withdrawn entries were published again or discarded. Each
/// range of slots is one of the <see cref="TopicMarks"/>.
/// </summary>
internal sealed class WithdrawalMarks(IEntryStore store, TopicId topic)
{
    private Dictionary<string, IntervalSet>? _settled;

    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<IntervalSet> ReadAsync(LogId log, CancellationToken stop)
    {
        // In a shared store, the other instances write the same marks.
        if (_settled is null || StoreFeatures.Of(store).Database is SharedStore)
        {
            _settled = Parse(await store.ReadersAsync(topic, stop).ConfigureAwait(false));
        }

        return _settled.GetValueOrDefault($"{LogKey.Of(log)}", IntervalSet.Empty);
    }

    /// <summary>A range is written before those that it includes are removed.</summary>
    /// <exception cref="StoreException">The store cannot write.</exception>
    public async Task AddAsync(LogId log, IntervalSet slots, CancellationToken stop)
    {
        var key = $"{LogKey.Of(log)}";
        var before = await ReadAsync(log, stop).ConfigureAwait(false);
        var after = before.Union(slots);
        foreach (var range in ((IEnumerable<SeqRange>)after).Except(before))
        {
            await store.WriteReaderAsync(topic, new(NameOf(range), range.Last), stop)
                .ConfigureAwait(false);
        }

        _settled![key] = after;
        foreach (var name in before.Select(NameOf).Except(after.Select(NameOf)))
        {
            await store.RemoveReaderAsync(topic, name, stop).ConfigureAwait(false);
        }

        string NameOf(SeqRange range) =>
            FormattableString.Invariant($"{TopicMarks.Withdrawn}{key}/{range.First}");
    }

    private static Dictionary<string, IntervalSet> Parse(IEnumerable<ConsumerOffset> readers)
    {
        var marks =
            from reader in readers
            where TopicMarks.Is(reader.Name, TopicMarks.Withdrawn)
            let parts = reader.Name[TopicMarks.Withdrawn.Length..].Split('/')
            let first = long.Parse(parts[1], CultureInfo.InvariantCulture)
            group new SeqRange(first, reader.Position) by parts[0];
        return marks.ToDictionary(log => log.Key, log => IntervalSet.Of(log));
    }
}
