namespace Gossip.Actors.Platform.Threading;

/// <summary>Runs work for one item after another.</summary>
internal static class InTurn
{
    /// <summary>An item that fails does not keep the others from their turn.</summary>
    public static async Task RunAsync<T>(IEnumerable<T> items, Func<T, Task> run)
    {
        var steps = new List<Task>();
        foreach (var item in items)
        {
            steps.Add(run(item));
            await steps[^1].ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(steps).ConfigureAwait(false);
    }
}
