using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>
/// Reads the response to a pull request, one page at most: proofs, then entries and headers in log
/// and seq order. A request that repeats itself costs no more than that page.
/// </summary>
public static class PullPageReader
{
    /// <summary>
    /// Limits the page by bytes, and wanted entries also by number; an entry larger than a page is
    /// sent alone. Headers and proofs are not counted: many headers at once locate a fork in few
    /// rounds.
    /// </summary>
    public static async Task<GossipMessage.PullResponse> ReadAsync(
        IEntryStore store, Effect.ServePull serve, GossipLimitOptions sizes, CancellationToken stop)
    {
        var page = new Page(sizes.PageBytesMax);
        var entriesLeft = sizes.PageEntriesMax;
        foreach (var proof in serve.Proofs.Distinct().TakeWhile(_ => page.HasRoom))
        {
            page.Add(proof);
        }

        foreach (var revocation in serve.Revocations.TakeWhile(_ => page.HasRoom))
        {
            page.Add([revocation]);
        }

        foreach (var want in serve.Wants)
        {
            foreach (var slots in want.Entries.TakeWhile(_ => entriesLeft > 0 && page.HasRoom))
            {
                var entries = await page.ReadIntactAsync(slots, part => store
                    .ReadAsync(serve.Topic, want.Log, part, entriesLeft, page.BytesLeft, stop))
                    .ConfigureAwait(false);
                entriesLeft -= entries.Length;
                page.Add(entries);
            }

            foreach (var seq in want.Headers.TakeWhile(_ => page.HasRoom))
            {
                page.Add(await page.ReadIntactAsync(new(seq, seq), slot => store
                    .ReadHeadersAsync(serve.Topic, want.Log, slot, 1, stop))
                    .ConfigureAwait(false));
            }
        }

        return page.ToResponse(serve);
    }

    /// <summary>Page that is being filled, and the bytes left in it.</summary>
    private sealed class Page(int bytesMax)
    {
        /// <summary>Reads that may meet damage: they cost much, and take no room.</summary>
        private const int DamagedMax = 8;

        private readonly ImmutableArray<Entry>.Builder _entries =
            ImmutableArray.CreateBuilder<Entry>();

        private readonly ImmutableArray<SignedHeader>.Builder _headers =
            ImmutableArray.CreateBuilder<SignedHeader>();

        private readonly ImmutableArray<ClosureProof>.Builder _proofs =
            ImmutableArray.CreateBuilder<ClosureProof>();

        private int _damaged;

        public int BytesLeft { get; private set; } = bytesMax;

        public bool HasRoom => BytesLeft > 0 && _damaged < DamagedMax;

        private bool IsEmpty => _entries.Count + _headers.Count + _proofs.Count == 0;

        /// <summary>Reads the first run that is not damaged: the peer asks again for the rest.
        /// </summary>
        public async Task<ImmutableArray<T>> ReadIntactAsync<T>(
            SeqRange slots, Func<SeqRange, Task<ImmutableArray<T>>> read)
        {
            for (var (first, last) = (slots.First, slots.Last); first <= last && HasRoom;)
            {
                try
                {
                    return await read(new(first, last)).ConfigureAwait(false);
                }
                catch (StoreException e) when (e.Entry?.Dot.Seq is { } seq)
                {
                    _damaged++;
                    (first, last) = seq > first ? (first, seq - 1) : (first + 1, last);
                }
            }

            return [];
        }

        public void Add(ClosureProof proof)
        {
            if (Take(SizeOf(proof.First) + SizeOf(proof.Second)))
            {
                _proofs.Add(proof);
            }
        }

        public void Add(ImmutableArray<Entry> entries)
        {
            if (Take(entries.Sum(e => e.Size)))
            {
                _entries.AddRange(entries);
            }
        }

        public void Add(ImmutableArray<SignedHeader> headers)
        {
            if (Take(headers.Sum(SizeOf)))
            {
                _headers.AddRange(headers);
            }
        }

        public GossipMessage.PullResponse ToResponse(Effect.ServePull serve) => new(
            serve.Topic, serve.Request, _entries.DrainToImmutable(), _headers.DrainToImmutable(),
            _proofs.DrainToImmutable());

        private static int SizeOf(SignedHeader header) =>
            header.HeaderBytes.Length + SignedHeader.SignatureBytes;

        /// <summary>Reserves bytes; false when they do not fit: then the page is full.</summary>
        private bool Take(int bytes)
        {
            var fits = IsEmpty || bytes <= BytesLeft;
            BytesLeft -= bytes;
            return fits;
        }
    }
}
