using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Gossip.Actors.Storage;

/// <summary>Reads the erasures of a log in pages, so that their number does not matter.</summary>
internal static class ErasureReader
{
    /// <summary>
    /// Bytes of tombstones in one answer. A link of 32 kbit/s moves them in 16 seconds, before the
    /// last retry of the request.
    /// </summary>
    private const int PageBytesMax = 64 * 1024;

    /// <summary>Reads one page of a log's erasures, from this slot on.</summary>
    public static Task<ImmutableArray<Erasure>> ReadAsync(
        IEntryStore store, TopicId topic, Dot first, CancellationToken stop) =>
        store.ReadErasuresAsync(
            topic, first.Log, new(first.Seq, Dot.SeqMax), WireLimits.ErasuresPerRequest, stop);

    /// <summary>Reads all erasures of a topic.</summary>
    public static async IAsyncEnumerable<Erasure> ReadAllAsync(
        IEntryStore store, TopicId topic, [EnumeratorCancellation] CancellationToken stop)
    {
        foreach (var log in await store.ErasedLogsAsync(topic, stop).ConfigureAwait(false))
        {
            await foreach (var erasure in
                ReadAllAsync(store, topic, log, new(1, Dot.SeqMax), stop).ConfigureAwait(false))
            {
                yield return erasure;
            }
        }
    }

    /// <summary>Reads all erasures in these slots.</summary>
    public static async IAsyncEnumerable<Erasure> ReadAllAsync(
        IEntryStore store,
        TopicId topic,
        LogId log,
        SeqRange slots,
        [EnumeratorCancellation] CancellationToken stop)
    {
        for (var first = slots.First; first <= slots.Last;)
        {
            var page = await store
                .ReadErasuresAsync(
                    topic, log, new(first, slots.Last), WireLimits.ErasuresPerRequest, stop)
                .ConfigureAwait(false);
            foreach (var erasure in page)
            {
                yield return erasure;
            }

            first = page.IsEmpty ? long.MaxValue : page[^1].Dot.Seq + 1;
        }
    }

    public static async Task<Signal> LookUpAsync(
        IEntryStore store, Effect.LookUpErasures lookup, CancellationToken stop)
    {
        var tallies = new Dictionary<(LogId, Did), ErasureTally>();
        foreach (var (log, end) in lookup.Recounts)
        {
            await foreach (var erasure in ReadAllAsync(
                store, lookup.Topic, log, new(1, Dot.SeqMax), stop).ConfigureAwait(false))
            {
                var key = (log, erasure.By);
                tallies[key] = (tallies.GetValueOrDefault(key) ?? new(log, erasure.By, default, 0))
                    .With(erasure, end);
            }
        }

        var adopted = await ReadAdoptedAsync(store, lookup, stop).ConfigureAwait(false);
        var slots = await store
            .LookUpErasuresAsync(
                lookup.Topic, [.. lookup.Slots.Union(adopted.Select(entry => entry.Dot))], stop)
            .ConfigureAwait(false);
        return new Signal.ErasuresLookedUp(lookup.Topic, slots, [.. tallies.Values], [.. adopted]);
    }

    /// <summary>Reads the tombstones in those ranges of a request that differ here.</summary>
    public static async Task<GossipMessage.ErasureResponse> ReadPageAsync(
        IEntryStore store, Effect.ReadErasurePage read, CancellationToken stop)
    {
        var (topic, request, log, first, ranges) = read.Request;
        var own = await ReadAsync(store, topic, new(log!, first), stop).ConfigureAwait(false);
        var readUpTo = own.Length < WireLimits.ErasuresPerRequest ? Dot.SeqMax : own[^1].Dot.Seq;
        var page = new List<Entry>();
        var (bytes, at) = (0, 0);
        foreach (var (rangeLast, theirs) in ranges)
        {
            var last = Math.Min(rangeLast, readUpTo);
            var range = own.Skip(at).TakeWhile(erasure => erasure.Dot.Seq <= last).ToArray();
            at += range.Length;
            if (Array.FindAll(range, Counts) is [.., var newest] counted
                && ErasureFingerprint.Of(counted) != theirs)
            {
                var found = await store
                    .ReadTombstonesAsync(
                        topic, log!, new(first, last), WireLimits.TombstonesMax - page.Count,
                        PageBytesMax - bytes, stop)
                    .ConfigureAwait(false);
                page.AddRange(found.Where(t => Erasure.Of(t) is { } erasure && Counts(erasure)));
                bytes += found.Sum(tombstone => tombstone.Size);
                if (found is [.., var reached] && reached.Dot.Seq < newest.Dot.Seq)
                {
                    first = reached.Dot.Seq + 1;
                    break;
                }
            }

            first = last + 1;
            if (last == readUpTo || page.Count == WireLimits.TombstonesMax || bytes >= PageBytesMax)
            {
                break;
            }
        }

        return new(topic, request, [], [.. page], first > Dot.SeqMax ? 0 : first);

        bool Counts(Erasure erasure) =>
            erasure.Dot.Seq < read.End && read.Signers.Contains(erasure.By);
    }

    private static async Task<List<Entry>> ReadAdoptedAsync(
        IEntryStore store, Effect.LookUpErasures lookup, CancellationToken stop)
    {
        var adopted = new List<Entry>();
        foreach (var (log, by) in lookup.Adopted)
        {
            for (var first = 1L; first <= Dot.SeqMax;)
            {
                var page = await store
                    .ReadTombstonesAsync(
                        lookup.Topic, log, new(first, Dot.SeqMax), WireLimits.TombstonesMax,
                        PageBytesMax, stop)
                    .ConfigureAwait(false);
                adopted.AddRange(page.Where(tombstone => by.Equals(Erasure.Of(tombstone)?.By)));
                first = page.IsEmpty ? long.MaxValue : page[^1].Dot.Seq + 1;
            }
        }

        return adopted;
    }
}
