using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;

namespace Gossip.Benchmarks.Cases;

/// <summary>The dimensions that use the API of a node with one peer.</summary>
internal static class NodeDimensions
{
    private const string Topic = "growth";
    private const int PageSize = 100;

    public static async Task TopicsAsync(GrowthRun run)
    {
        await run.StartWithPeerAsync();
        GossipNode[] nodes = [run.Node, run.Peer];
        await run.StepAsync("create", async () =>
        {
            for (var i = 0; i < run.Count; i++)
            {
                await Task.WhenAll(nodes.Select(node => node.JoinPublicAsync(new(NameOf(i)))));
            }

            // Catching up is part of a join's cost, and a short run would otherwise end before it.
            await Task.WhenAll(nodes.Select(node => node.WaitForCatchUpAsync()));
        });
        await run.OneByOneAsync("use", async i =>
        {
            await run.Node.PublishAsync(NameOf(i), "message");
            await run.Peer.SubscribeAsync<string>(NameOf(i)).FirstAsync();
        });
        await run.StepAsync("list", () => run.Node.TopicsAsync());
        await run.IdleAsync();
        await run.StepAsync("restart", async () =>
        {
            await run.RestartAsync();

            // A round covers only the topics that are shared so far, and the next step would be
            // charged for sharing the others.
            await run.ForEachAsync(i => GrowthRun.UntilAsync(
                () => IsShared(NameOf(i)), "The nodes did not share a topic again."));
        });
        await run.OneByOneAsync("remove", i => run.Node.LeaveTopicAsync(NameOf(i), force: true));

        bool IsShared(string topic) => run.Node.ConnectedPeersOf(topic).Count > 0
            && run.Peer.ConnectedPeersOf(topic).Count > 0;
    }

    /// <summary>Each group has a topic of its own, and a worker on each node.</summary>
    public static async Task GroupsAsync(GrowthRun run)
    {
        await run.StartWithPeerAsync();
        var own = new ConsumerGroupWorker[run.Count];
        var others = new ConsumerGroupWorker[run.Count];
        await run.OneByOneAsync("create", async i =>
            (own[i], others[i]) = (await JoinAsync(run.Node, i), await JoinAsync(run.Peer, i)));
        await run.ConcurrentlyAsync("use", UseAsync);
        await run.StepAsync("list", () => run.Node.Groups.ListAsync());
        await run.IdleAsync();
        await run.StepAsync("restart", async () =>
        {
            await run.RestartAsync();
            await run.ForEachAsync(async i => own[i] = await JoinAsync(run.Node, i));
        });
        await run.ConcurrentlyAsync("remove", async i =>
        {
            await others[i].DisposeAsync();
            await own[i].DisposeAsync();
            await GrowthRun.UntilAsync(
                () => run.Node.Groups.Find(NameOf(i), NameOf(i)) is { Workers.Count: 0 },
                "A worker did not leave its group.");
            await run.Node.Groups.DeleteAsync(NameOf(i), NameOf(i));
        });

        static Task<ConsumerGroupWorker> JoinAsync(GossipNode node, int i) =>
            node.Groups.JoinAsync<string>(NameOf(i), NameOf(i), (_, _) => Task.CompletedTask);

        async Task UseAsync(int i)
        {
            await run.Node.PublishAsync(NameOf(i), "message");
            await run.Node.Groups.WaitUntilIdleAsync(NameOf(i), NameOf(i));
        }
    }

    /// <summary>All are named subscriptions of one topic, and each has a reader.</summary>
    public static async Task SubscriptionsAsync(GrowthRun run)
    {
        await run.StartAsync(new(), hasPeer: false);
        await run.Node.PublishAsync(Topic, "first");
        var readers = new IAsyncEnumerator<Message<string>>[run.Count];
        await run.OneByOneAsync("create", OpenAsync);
        await run.StepAsync("use", async () =>
        {
            Task[] waiting = [.. readers.Select(ReadAsync)];
            await run.Node.PublishAsync(Topic, "second");
            await Task.WhenAll(waiting);
        });
        await run.StepAsync("list", () => run.Node.AllSubscriptionsAsync());
        Task[] idle = [.. readers.Select(ReadAsync)];
        await run.IdleAsync();
        await run.Node.PublishAsync(Topic, "third");
        await Task.WhenAll(idle);
        await run.StepAsync("restart", async () =>
        {
            await run.ForEachAsync(i => readers[i].DisposeAsync().AsTask());
            await run.RestartAsync();
            await run.Node.PublishAsync(Topic, "fourth");
            await run.ForEachAsync(OpenAsync);
        });
        await run.OneByOneAsync("remove", async i =>
        {
            await readers[i].DisposeAsync();
            await run.Node.UnsubscribeAsync(new TopicName(Topic), NameOf(i));
        });

        Task OpenAsync(int i) => ReadAsync(readers[i] = run.Node
            .SubscribeAsync<string>(Topic, new() { Name = NameOf(i) }).GetAsyncEnumerator());

        static async Task ReadAsync(IAsyncEnumerator<Message<string>> reader)
        {
            await reader.MoveNextAsync();
            await reader.Current.AcknowledgeAsync();
        }
    }

    public static async Task KeysAsync(GrowthRun run)
    {
        await run.StartWithPeerAsync();
        var values = await run.Node.OpenLatestAsync<string>(Topic);
        var copies = await run.Peer.OpenLatestAsync<string>(Topic);
        await run.ConcurrentlyAsync("create", i => values.PutAsync(NameOf(i), "first"));
        await run.ConcurrentlyAsync("use", async i =>
        {
            await copies.GetAsync(NameOf(i));
            await values.PutAsync(NameOf(i), "second");
        });
        await run.StepAsync("list", ListAsync);
        await run.StepAsync("snapshot", () => values.SnapshotAsync());
        await run.IdleAsync();
        await run.StepAsync("restart", async () =>
        {
            await run.RestartAsync();
            values = await run.Node.OpenLatestAsync<string>(Topic);
            await values.GetAsync(NameOf(0));
        });
        await run.ConcurrentlyAsync("remove", i => values.DeleteAsync(NameOf(i)));

        async Task ListAsync()
        {
            string? after = null;
            while (await values.ListAsync("", after, PageSize) is [.., var last])
            {
                after = last.Key;
            }
        }
    }

    public static async Task DelayedAsync(GrowthRun run)
    {
        var (late, soon) = (TimeSpan.FromHours(1), TimeSpan.FromMilliseconds(100));
        await run.StartWithPeerAsync();
        await run.Peer.JoinPublicAsync(new(Topic));
        await run.ConcurrentlyAsync("create", i => ScheduleAsync(NameOf(i), late));
        await run.ConcurrentlyAsync("reset", i => ScheduleAsync(NameOf(i), late));
        await run.IdleAsync();
        await run.StepAsync("restart", async () =>
        {
            await run.RestartAsync();
            await ScheduleAsync(NameOf(0), late);
        });
        await run.StepAsync("deliver", async () =>
        {
            await run.ForEachAsync(i => ScheduleAsync($"soon-{i}", soon));
            await run.Peer.SubscribeAsync<string>(Topic).Take(run.Count).CountAsync();
        });
        await run.ConcurrentlyAsync("remove", i => run.Node.CancelDelayedAsync(Topic, NameOf(i)));

        Task ScheduleAsync(string key, TimeSpan delay) =>
            run.Node.PublishAsync(Topic, key, new() { Delay = delay, DelayKey = key });
    }

    private static string NameOf(int number) => $"name-{number}";
}
