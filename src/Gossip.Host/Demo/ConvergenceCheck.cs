using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;

namespace Gossip.Host.Demo;

/// <summary>Compares the roots of all nodes, and counts every payload on each.</summary>
internal sealed class ConvergenceCheck(DemoNode[] members, LineOutcomes outcomes, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly int[][] _seen = new int[members.Length][];

    public string[] Roots { get; private set; } = [];

    /// <summary>Payloads that were never published, or that were changed on the way.</summary>
    public long Phantoms { get; private set; }

    /// <summary>Waits for equal roots and complete delivery; false after the timeout.</summary>
    public async Task<bool> ConvergeAsync(TimeSpan timeout, CancellationToken stop)
    {
        var started = time.GetTimestamp();
        while (true)
        {
            var topics = await Task.WhenAll(members.Select(node => node.Client!.GetAsync(
                NodeClient.Path(DemoSettings.Topic), ApiJson.Shared.TopicShape, stop)));
            Roots = [.. topics.Select(topic => topic.Root)];
            if (Roots.Distinct().Count() == 1
                && topics.All(topic => topic.Payloads >= outcomes.Acknowledged
                    && topic.Blocked.Length == 0 && topic.Position >= topic.Entries))
            {
                return true;
            }

            if (time.GetElapsedTime(started) > timeout)
            {
                return false;
            }

            await Task.Delay(Pause, time, stop);
        }
    }

    public async Task ReadAsync(CancellationToken stop)
    {
        Phantoms = 0;
        foreach (var node in members)
        {
            _seen[node.Index] = await ReadAsync(node, stop);
        }
    }

    public bool IsAnywhere(int line) => _seen.Any(seen => seen[line] > 0);

    /// <summary>
    /// Lines that every node must have: acknowledged, or found on at least one node.
    /// </summary>
    public IEnumerable<int> Published() =>
        Enumerable.Range(0, outcomes.Count).Where(line => IsAnywhere(line)
            || outcomes.OutcomeOf(line) == LineOutcomes.Outcome.Acknowledged);

    public long Lost() => Published().LongCount(line => _seen.Any(seen => seen[line] == 0));

    public long Duplicates() => Published().Sum(line =>
        (long)Math.Max(0, _seen.Max(seen => seen[line]) - 1));

    private async Task<int[]> ReadAsync(DemoNode node, CancellationToken stop)
    {
        var seen = new int[outcomes.Count];
        for (long after = 0; ;)
        {
            var page = await node.Client!.GetAsync(
                NodeClient.Path(DemoSettings.Topic, $"/entries?after={after}&limit=500"),
                ApiJson.Shared.PageShape, stop);
            if (page.Entries.Length == 0)
            {
                return seen;
            }

            foreach (var payload in page.Entries.SelectMany(entry => entry.Payloads))
            {
                if (outcomes.LineOf(payload.Data) is { } line)
                {
                    seen[line]++;
                }
                else
                {
                    Phantoms++;
                }
            }

            after = page.Next;
        }
    }
}
