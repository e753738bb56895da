using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Keeps the entries that reads found damaged, and has them fetched again as often as rounds begin,
/// until they can be read.
/// </summary>
internal sealed class ReadRepair(NodeCore node, EffectRunner effects)
{
    /// <summary>Entries at once: they fit one request. Others are noted when they are read again.
    /// </summary>
    private const int DamagedMax = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<DamagedEntry, string> _damaged = [];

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

    public void Note(StoreException damage)
    {
        lock (_gate)
        {
            if (_damaged.Count < DamagedMax && _damaged.TryAdd(damage.Entry!, damage.Message))
            {
                node.Logger.EntryDamaged(damage.Message);
                _ = _damaged.Count == 1 ? Task.Run(RunAsync) : null;
            }
        }
    }

    private async Task RunAsync()
    {
        var repaired = new List<DamagedEntry>();
        while (Without(repaired) is { Length: > 0 } damaged)
        {
            foreach (var topic in damaged.GroupBy(entry => entry.Topic, entry => entry.Dot))
            {
                effects.Router.Tell(new Signal.Refetch(topic.Key, [.. topic]));
            }

            await Task.Delay(node.Options.Times.RoundInterval, node.Time, effects.Stopping)
                .ConfigureAwait(false);
            repaired = await damaged.ToAsyncEnumerable().Where(IsReadableAsync)
                .ToListAsync(effects.Stopping).ConfigureAwait(false);
            repaired.ForEach(entry => node.Logger.EntryRepaired(entry.Dot));
        }
    }

    /// <summary>Forgets these, and returns the others.</summary>
    private DamagedEntry[] Without(List<DamagedEntry> repaired)
    {
        lock (_gate)
        {
            repaired.ForEach(entry => _damaged.Remove(entry));
            return [.. _damaged.Keys];
        }
    }

    /// <summary>True also when retention has removed it meanwhile.</summary>
    private async ValueTask<bool> IsReadableAsync(DamagedEntry entry, CancellationToken stop)
    {
        var (topic, (log, seq)) = entry;
        try
        {
            await node.Store.ReadAsync(topic, log, new(seq, seq), 1, 1, stop).ConfigureAwait(false);
            return true;
        }
        catch (StoreException)
        {
            return false;
        }
    }
}
