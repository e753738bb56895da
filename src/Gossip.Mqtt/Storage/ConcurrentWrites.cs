namespace Gossip.Mqtt.Storage;

/// <summary>Runs independent writes in groups that share a write to disk.</summary>
internal static class ConcurrentWrites
{
    /// <summary>Throws a failure only at the end, so that it holds up no other write.</summary>
    /// <param name="writes">A sequence that starts each write when it is enumerated.</param>
    /// <param name="concurrency">The size of a group.</param>
    public static async Task RunAsync(IEnumerable<Task> writes, int concurrency)
    {
        var unsuccessful = Task.CompletedTask;
        foreach (var chunk in writes.Chunk(concurrency))
        {
            var all = Task.WhenAll(chunk);
            await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            unsuccessful = all.IsCompletedSuccessfully ? unsuccessful : all;
            if (all.IsCanceled)
            {
                break;
            }
        }

        await unsuccessful.ConfigureAwait(false);
    }
}
