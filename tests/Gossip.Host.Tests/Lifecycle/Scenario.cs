using Gossip.Host.Tests.Lifecycle.Checks;
using Gossip.Host.Tests.Lifecycle.Instances;

namespace Gossip.Host.Tests.Lifecycle;

/// <summary>
/// Runs one cell: an instance uses all features of its host and ends, and a successor starts in its
/// place. The scenario uses only the public API, and observes only what a user can see.
/// </summary>
internal sealed class Scenario(Cell cell, Site site, Peer peer)
{
    /// <summary>
    /// The time for which handlers run on into the ending. The results must be the same for any
    /// value, but an ending that does not wait for handlers could pass with none.
    /// </summary>
    private static readonly TimeSpan Overlap = TimeSpan.FromMilliseconds(300);

    private readonly FeatureCheck[] _checks =
    [
        .. Enum.GetValues<Feature>()
            .Where(feature => !Matrix.Excludes(cell.Host, feature))
            .Select(feature => FeatureCheck.Create(feature, site, peer)),
    ];

    /// <param name="cell">The combination to run.</param>
    /// <param name="database">The shared database, or null for a disk.</param>
    public static async Task RunAsync(Cell cell, string? database)
    {
        using var unobserved = new UnobservedExceptions();
        using (var site = new Site(database))
        {
            await using var peer = await Peer.StartAsync(site);
            try
            {
                await new Scenario(cell, site, peer).ReplaceInstanceAsync();
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"{e.Message}\nThe log:\n{site.Log}", e);
            }

            Assert.False(site.Log.HasErrors, $"An error was logged:\n{site.Log}");
            Assert.DoesNotContain("A step of the node's stop failed", $"{site.Log}");
            Assert.DoesNotContain(
                $"{site.Log}".Split('\n'),
                line => line.Contains("outbox", StringComparison.OrdinalIgnoreCase)
                    && line.Contains("disposed object", StringComparison.Ordinal));
        }

        var exceptions = unobserved.Collect();
        Assert.True(exceptions.Count == 0, $"Not observed:\n{string.Join('\n', exceptions)}");
    }

    private async Task ReplaceInstanceAsync()
    {
        await using var first = Instance.Create(cell, site);
        var ending = cell.Ending == Ending.FailedStart
            ? first.FailToStartAsync(() => SendLastAsync(first))
            : RunAndEndAsync(first);
        await ending.WaitAsync(Site.Deadline);
        site.AssertPortsAreFree();
        await ForEachCheckAsync(check => check.VerifyEndAsync(first));

        await using var successor = Instance.Create(cell with { Ending = Ending.Stop }, site);
        await successor.StartAsync().WaitAsync(Site.Deadline);
        await ForEachCheckAsync(check => check.VerifySuccessorAsync(first, successor));
        await successor.EndAsync().WaitAsync(Site.Deadline);
    }

    private async Task RunAndEndAsync(Instance instance)
    {
        await instance.StartAsync();
        await ForEachCheckAsync(check => check.BeginWorkAsync(instance));
        await SendLastAsync(instance);

        var ending = instance.EndAsync();
        var overlap = instance.WaitsForHandlers ? Overlap : Site.Deadline;
        await ending.WaitAsync(overlap).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
            | ConfigureAwaitOptions.ContinueOnCapturedContext);
        instance.Work.Release();
        await ending;
    }

    private Task SendLastAsync(Instance instance) =>
        ForEachCheckAsync(check => check.SendLastAsync(instance));

    private async Task ForEachCheckAsync(Func<FeatureCheck, Task> step)
    {
        foreach (var check in _checks)
        {
            try
            {
                await step(check).WaitAsync(Site.Deadline);
            }
            catch (TimeoutException e)
            {
                throw new TimeoutException($"{check.GetType().Name} has waited in vain.", e);
            }
        }
    }
}
