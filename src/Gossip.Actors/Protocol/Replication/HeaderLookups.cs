namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Queues lookups of stored headers. A read sees only what is committed, so a lookup about an entry
/// that waits for its commit waits with it. Few are open at once: junk must not outrun the disk.
/// </summary>
internal sealed class HeaderLookups
{
    /// <summary>Bytes of open lookups: peers send duplicates faster than a store answers.</summary>
    public const long OpenBytesMax = 16 * 1024 * 1024;

    private readonly Queue<(long Batch, Effect.LookUpHeaders Look)> _waiting = [];
    private readonly List<Effect.LookUpHeaders> _new = [];
    private long _openBytes;

    /// <summary>Queues a lookup; false when too much is open. A real cause comes again.</summary>
    public bool TryAdd(Effect.LookUpHeaders look)
    {
        if (_openBytes + BytesOf(look.LookupReason) > OpenBytesMax)
        {
            return false;
        }

        _openBytes += BytesOf(look.LookupReason);
        _new.Add(look);
        return true;
    }

    /// <summary>Called when the store has answered: makes room for other lookups.</summary>
    public void Conclude(LookupReason lookupReason)
    {
        _openBytes -= BytesOf(lookupReason);
        Invariant.Holds(_openBytes >= 0, "a lookup of headers was answered twice");
    }

    /// <summary>Makes the lookups added since the last call wait for this batch.</summary>
    public void WaitFor(long batch)
    {
        _new.ForEach(look => _waiting.Enqueue((batch, look)));
        _new.Clear();
    }

    public void Release(long durableBatch, Outbox outbox)
    {
        while (_waiting.TryPeek(out var next) && next.Batch <= durableBatch)
        {
            outbox.Add(_waiting.Dequeue().Look);
        }
    }

    /// <summary>Bytes kept in memory for a lookup while the store reads.</summary>
    private static int BytesOf(LookupReason lookupReason) => 256 + lookupReason switch
    {
        LookupReason.OfHeader(var header, _) => header.HeaderBytes.Length,
        LookupReason.OfProof(var (first, second)) =>
            first.HeaderBytes.Length + second.HeaderBytes.Length,
        _ => 0,
    };
}
