using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>Three members that hold numbered messages, and that may have had predecessors.
/// </summary>
internal sealed class AgeingCluster(Settings settings) : IDisposable
{
    /// <summary>Enough for one replacement in the running cluster.</summary>
    public const int ReplacementsMin = 10;

    private const int Members = 3;

    /// <summary>Each takes some seconds, for a new process and its catch-up.</summary>
    private const int LiveReplacementsMax = 13;

    public NodeCluster Cluster { get; } = new(settings);

    /// <summary>The number of messages so far, which is also the number of the last.</summary>
    public int Messages { get; private set; }

    /// <summary>Cursors from before the last replacements, by the number of their message.
    /// </summary>
    public Dictionary<int, string> Cursors { get; } = [];

    public async Task BuildAsync(int messages, bool isAged)
    {
        var live = Math.Min(LiveReplacementsMax, messages / ReplacementsMin);
        Messages = messages - live;
        var first = Cluster.Launch(AgeingWorker.Command);
        await AgeingHistory.WriteAsync(first.Directory, Messages, settings.Size, isAged);
        await Cluster.OpenAsync(first, NodeCluster.AnyPort);
        await Cluster.AddAsync(Members - 1, AgeingWorker.Command);
        await WaitUntilJoinedAsync();
        foreach (var number in new[] { Messages / 2, Messages })
        {
            var answer = await first.AskAsync("cursor", new() { ["number"] = number });
            Cursors[number] = (string)answer["cursor"]!;
        }

        for (var turn = 0; turn < live; turn++)
        {
            if (isAged)
            {
                await ReplaceAsync(turn);
            }

            await PublishAsync(turn % Members, 1);
            await WaitForAllAsync();
        }
    }

    /// <summary>Publishes messages one by one, and runs an operation after each.</summary>
    public Task<JsonObject> PublishAsync(int node, int count, string? operation = null)
    {
        var first = Messages + 1;
        Messages += count;
        return Cluster.Nodes[node].AskAsync("publish-numbers", new()
        {
            ["first"] = first,
            ["count"] = count,
            ["size"] = settings.Size,
            ["operation"] = operation,
        });
    }

    /// <summary>Waits until every node has delivered all messages.</summary>
    public Task WaitForAllAsync() =>
        Cluster.AskAllAsync("wait", () => new() { ["messages"] = Messages });

    public void Dispose() => Cluster.Dispose();

    /// <summary>
    /// In turn, a node is killed and its successor takes its address, as in a StatefulSet, or it
    /// shuts down and its successor has another address, as in a Deployment.
    /// </summary>
    private async Task ReplaceAsync(int turn)
    {
        var index = turn % Members;
        var isKilled = turn % 2 == 1;
        var address = isKilled ? Cluster.Nodes[index].Address : NodeCluster.AnyPort;
        await Cluster.EndAsync(index, isKilled);
        await Cluster.ReplaceAsync(index, AgeingWorker.Command, address);
        await WaitUntilJoinedAsync();
    }

    private async Task WaitUntilJoinedAsync()
    {
        await Cluster.ConnectedAsync();
        await WaitForAllAsync();
        await NodeCluster.UntilAsync(
            AllListEachOtherAsync,
            TimeSpan.FromMinutes(3),
            "A node did not join the Akka cluster.");
    }

    /// <summary>Until then, the next node to be killed may be the only one that knows of a join.
    /// </summary>
    private async Task<bool> AllListEachOtherAsync()
    {
        var answers = await Cluster.AskAllAsync("members");
        var running = answers.Select(answer => (int)answer["self"]!).ToHashSet();
        return answers.All(
            answer => running.IsSubsetOf(answer["listed"]!.AsArray().GetValues<int>()));
    }
}
