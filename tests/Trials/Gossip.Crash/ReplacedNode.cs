using System.Diagnostics;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Demo;
using Gossip.Host.Output;

namespace Gossip.Crash;

/// <summary>
/// A node process without a volume: it starts with a new key and an empty data directory, which is
/// deleted when it ends.
/// </summary>
internal sealed class ReplacedNode(ChildNode process, ReadyShape started, DirectoryInfo data)
    : IDisposable
{
    public const string Topic = "orders";

    public static readonly string GroupPath = GroupClient.Path(Topic, "invoicing");

    private volatile bool _hasEnded;

    public NodeClient Client { get; } = new(started.Api);

    public string Address => started.Listen!;

    public bool HasEnded => _hasEnded;

    /// <summary>Returns when the HTTP API answers, which is before the node is ready.</summary>
    public static async Task<ReplacedNode> StartAsync(
        DirectoryInfo data, int port, IReadOnlyList<ReplacedNode> others, string settings,
        Action<string> log)
    {
        var configuration = $"{data.FullName}.conf";
        await File.WriteAllTextAsync(configuration, $"gossip {{ {settings} }}");
        var process = ChildNode.Start(
            [
                others.Count == 0 ? "seed" : "member", "--data", data.FullName,
                "--listen", $"127.0.0.1:{port}", "--api", "127.0.0.1:0", "--topic", Topic,
                "--network", "replacements", "--config", configuration,
                .. others.SelectMany(other => new[] { "--bootstrap", other.Address }),
            ],
            log);
        try
        {
            var started = await process.ReadyAsync(ReplacementRun.Deadline, TimeProvider.System);
            return new(process, started, data);
        }
        catch (CommandException failure)
        {
            process.Dispose();
            throw new InvalidOperationException(
                $"A node did not start:\n{string.Join('\n', process.LastLog)}", failure);
        }
    }

    public async Task<bool> IsReadyAsync(CancellationToken stop)
    {
        try
        {
            await Client.GetAsync("/readyz", stop);
            return true;
        }
        catch (CommandException)
        {
            return false;
        }
    }

    /// <summary>Unlike readiness, this does not include the group's dead letters.</summary>
    public async Task<bool> IsCatchingUpAsync(CancellationToken stop) =>
        (await GetAsync<TopicShape>(NodeClient.Path(Topic), stop)).Condition == "catching-up";

    /// <summary>
    /// Whether the node keeps buckets from other workers. One that has met no worker within its
    /// join timeout lists all buckets as its own, but the others continue to handle them.
    /// </summary>
    public async Task<bool> HoldsBucketsAsync(CancellationToken stop) =>
        (await GetAsync<GroupsShape>("/groups", stop)).Groups
        .Where(group => group.Workers.Any(worker => worker.Node != started.Did))
        .SelectMany(group => group.Workers)
        .Any(worker => worker.Node == started.Did && worker.Buckets > 0);

    /// <summary>Whether the node has stored each of some logs up to a slot.</summary>
    public async Task<bool> HoldsAsync(KeyValuePair<string, long>[] heads, CancellationToken stop)
    {
        var topic = await GetAsync<TopicShape>(NodeClient.Path(Topic), stop);
        var held = topic.Rows.ToDictionary(row => row.Log, row => row.Head);
        return heads.All(head => held.GetValueOrDefault(head.Key) >= head.Value);
    }

    public Task<PageShape> ReadAsync(long after, CancellationToken stop) =>
        GetAsync<PageShape>(NodeClient.Path(Topic, $"/entries?after={after}"), stop);

    /// <summary>Sends SIGTERM, waits for the process to exit, and deletes its data.</summary>
    public async Task TerminateAsync(CancellationToken stop)
    {
        using var running = Process.GetProcessById(process.Id);
        using var signal = Process.Start("kill", ["-TERM", $"{process.Id}"]);
        await running.WaitForExitAsync(stop)
            .WaitAsync(ReplacementRun.Deadline, TimeProvider.System, stop);
        _hasEnded = true;
        data.Delete(recursive: true);
    }

    public void Dispose()
    {
        process.Dispose();
        Client.Dispose();
    }

    private async Task<T> GetAsync<T>(string path, CancellationToken stop) =>
        NodeClient.Parse<T>(await Client.GetAsync(path, stop));
}
