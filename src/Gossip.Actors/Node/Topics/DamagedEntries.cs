using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Topics;

/// <summary>
/// The entries that reads found damaged, until <see cref="ReadRepair"/> has repaired them.
/// Thread-safe.
/// </summary>
internal sealed class DamagedEntries(ILogger logger)
{
    /// <summary>Entries at once: they fit one request. Others are noted when they are read again.
    /// </summary>
    private const int DamagedMax = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<DamagedEntry, string> _damaged = [];
    private readonly Pulse _added = new();

    /// <summary>What is damaged, for people; null when nothing is known to be.</summary>
    public string? Fault
    {
        get
        {
            lock (_gate)
            {
                return _damaged.Values.FirstOrDefault();
            }
        }
    }

    public void Add(StoreException damage)
    {
        lock (_gate)
        {
            if (_damaged.Count < DamagedMax && _damaged.TryAdd(damage.Entry!, damage.Message))
            {
                logger.EntryDamaged(damage.Message);
                _added.Beat();
            }
        }
    }

    public void Remove(DamagedEntry repaired)
    {
        lock (_gate)
        {
            logger.EntryRepaired(repaired.Dot);
            _damaged.Remove(repaired);
        }
    }

    /// <summary>Returns all damaged entries as soon as there is at least one.</summary>
    public async Task<DamagedEntry[]> WaitAsync(CancellationToken stop)
    {
        while (true)
        {
            var added = _added.Next;
            lock (_gate)
            {
                if (_damaged.Count > 0)
                {
                    return [.. _damaged.Keys];
                }
            }

            await added.WaitAsync(stop).ConfigureAwait(false);
        }
    }
}
