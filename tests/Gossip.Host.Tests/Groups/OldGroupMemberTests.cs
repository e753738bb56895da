using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Groups;

/// <summary>A member of the last release between the members of a group.</summary>
[Slow]
[Row("G23")]
public sealed class OldGroupMemberTests : IDisposable
{
    private const string Topic = RunningBuild.PublicTopic;
    private const string Group = HttpWorker.Group;

    private static readonly ConsumerGroupOptions Options = new()
    {
        JoinTimeout = TimeSpan.Zero,
        WorkerTimeout = TimeSpan.FromMinutes(1),
    };

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    private string Data => Path.Combine(_directory.FullName, "old");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task It_relays_a_start_and_a_deletion_between_newer_members(string release)
    {
        using var old = await RunningBuild.StartAsync(release, Data);
        await using var cluster = new Cluster(onDisk: false);
        var a = await StartAsync(cluster, "a", old);
        var b = await StartAsync(cluster, "b", old);
        await old.PublishAsync(Topic, "before");
        await Cluster.ConvergeAsync(1, a, b);
        var handled = new ConcurrentQueue<string>();

        var worker = await JoinAsync(a, handled, Options with { Start = StartAt.Now });
        await old.PublishAsync(Topic, "after");
        await Cluster.ConvergeAsync(2, a, b);
        await UntilAsync(b, status => status is { Lag: 0 } && !handled.IsEmpty);
        await worker.DisposeAsync();
        Assert.Equal(["after"], handled);

        await UntilAsync(b, status => status is { Workers: [] });
        await b.Groups.DeleteAsync(Topic, Group);
        await UntilAsync(a, status => status is null);
        await JoinAsync(a, handled, Options);
        await UntilAsync(b, status => status is { Lag: 0 } && handled.Count >= 3);
        Assert.Equal(["after", "after", "before"], handled.Order());
    }

    private static async Task<GossipNode> StartAsync(Cluster cluster, string name, RunningBuild old)
    {
        var node = await cluster.StartAsync(
            name, options => options with { Bootstrap = [old.Listen] });
        await Cluster.CompareAsync(node, 1);
        return node;
    }

    private static Task<ConsumerGroupWorker> JoinAsync(
        GossipNode node, ConcurrentQueue<string> handled, ConsumerGroupOptions options) =>
        node.Groups.JoinAsync<string>(
            Topic,
            Group,
            (message, _) =>
            {
                handled.Enqueue(message.Value);
                return Task.CompletedTask;
            },
            options);

    private static Task UntilAsync(GossipNode node, Func<ConsumerGroupStatus?, bool> condition) =>
        Cluster.UntilAsync(
            () => Task.FromResult(condition(node.Groups.Find(Topic, Group))),
            () => $"{node.Groups.Find(Topic, Group)}");
}
