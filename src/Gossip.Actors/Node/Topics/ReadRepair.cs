namespace Gossip.Actors.Node.Topics;

/// <summary>
/// Repairs damaged entries, as the job <c>read-repair</c>. It asks their topics to fetch them
/// from peers, once in each round interval, until they can be read again.
/// </summary>
internal sealed class ReadRepair(
    NodeContext node, DamagedEntries damaged, IEntryStore store, SignalRouter router)
{
    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            var entries = await damaged.WaitAsync(stop).ConfigureAwait(false);
            foreach (var topic in entries.GroupBy(entry => entry.Topic, entry => entry.Dot))
            {
                router.Tell(new Signal.Refetch(topic.Key, [.. topic]));
            }

            await Task.Delay(node.Options.Times.RoundInterval, node.Time, stop)
                .ConfigureAwait(false);
            foreach (var entry in entries)
            {
                if (await IsReadableAsync(entry, stop).ConfigureAwait(false))
                {
                    damaged.Remove(entry);
                }
            }
        }
    }

    /// <summary>True also when retention has removed it meanwhile.</summary>
    private async Task<bool> IsReadableAsync(DamagedEntry entry, CancellationToken stop)
    {
        var (topic, (log, seq)) = entry;
        try
        {
            await store.ReadAsync(topic, log, new(seq, seq), 1, 1, stop).ConfigureAwait(false);
            return true;
        }
        catch (StoreException)
        {
            return false;
        }
    }
}
