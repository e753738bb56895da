using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>
/// Reads the response to a pull request, one page at most: proofs, then entries and headers in log
/// and seq order. A request that repeats itself costs no more than that page.
/// </summary>
internal static class PullPageReader
{
    /// <summary>
    /// Limits the page by bytes, and wanted entries also by number; an entry larger than a page is
    /// sent alone. Headers and proofs are not counted: many headers at once locate a fork in few
    /// rounds. The limit of the request applies to the wanted entries alone, because only those
    /// are requested again when they do not fit.
    /// </summary>
    public static async Task<GossipMessage.PullResponse> ReadAsync(
        IEntryStore store, Effect.ServePull serve, GossipLimitOptions sizes, CancellationToken stop)
    {
        var page = new Page(sizes.PageBytesMax, serve.BytesMax > 0 ? serve.BytesMax : int.MaxValue);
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
            foreach (var slots in want.Entries
                .TakeWhile(_ => entriesLeft > 0 && page.EntryRoom > 0))
            {
                var entries = await page.ReadIntactAsync(slots, part => store
                    .ReadAsync(serve.Topic, want.Log, part, entriesLeft, page.EntryRoom, stop))
                    .ConfigureAwait(false);
                entriesLeft -= entries.Length;
                page.AddWanted(entries, slots);
            }

            foreach (var seq in want.Headers.TakeWhile(_ => page.HasRoom))
            {
                page.Add(await page.ReadIntactAsync(new(seq, seq), _ => HeaderReader
                    .ReadAsync(store, serve.Topic, new(want.Log, seq), stop))
                    .ConfigureAwait(false));
            }
        }

        return page.ToResponse(serve);
    }

    /// <summary>Page that is being filled, and the bytes left in it.</summary>
    private sealed class Page(int bytesMax, int wantedBytesMax)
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
        private int _wantedBytes;
        private bool _isCutShort;

        public int BytesLeft { get; private set; } = bytesMax;

        public bool HasRoom => BytesLeft > 0 && _damaged < DamagedMax;

        /// <summary>Bytes left for wanted entries.</summary>
        public int EntryRoom =>
            HasRoom && !_isCutShort ? Math.Min(BytesLeft, wantedBytesMax - _wantedBytes) : 0;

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

        /// <summary>
        /// Adds entries that were read from these slots. Once some did not fit, no later ones are
        /// added: the peer takes slots that an answer passes over for ones that are not held.
        /// </summary>
        public void AddWanted(ImmutableArray<Entry> entries, SeqRange slots)
        {
            var bytes = entries.Sum(e => e.Size);
            if (_wantedBytes > 0 && bytes > wantedBytesMax - _wantedBytes)
            {
                _isCutShort = true;
                return;
            }

            Add(entries);
            _wantedBytes += bytes;
            _isCutShort = _damaged == 0 && entries is [.., var last] && last.Dot.Seq < slots.Last;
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
            _proofs.DrainToImmutable())
        {
            Starts = serve.Starts,
        };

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
