using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Runs a consumer group with workers on a release and on the current build.</summary>
[Slow]
[Row("G23")]
public sealed partial class GroupUpgradeTests : IDisposable
{
    private const string Topic = RunningBuild.PublicTopic;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");
    private readonly List<string> _published = [];
    private int _lastNumber;

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task Both_builds_share_the_work_and_the_upgraded_node_keeps_the_progress(
        string release)
    {
        using var old = await RunningBuild.StartAsync(release, DataOf("old"));
        using var current = await RunningBuild.StartAsync(Builds.Current, DataOf("current"), old);
        HttpWorker[] workers = [new(old), new(current)];
        await ShareWorkAsync(old, workers);

        // Each build follows a reset that the other one made.
        foreach (var resetting in workers)
        {
            Array.ForEach(workers, worker => worker.Handled.Clear());
            await resetting.ResetAsync();
            await FinishAsync(workers);
        }

        // The upgraded node starts alone, so that only its own store can give it the progress.
        await old.StopAsync();
        await current.StopAsync();
        using var upgraded = await RunningBuild.StartAsync(Builds.Current, DataOf("old"));
        await upgraded.UntilAsync("the stored progress", async () =>
            (await upgraded.GetAsync("/groups"))["groups"]!.AsArray() is [{ } group]
            && (long)group["lag"]! == 0);

        _published.Clear();
        using var other =
            await RunningBuild.StartAsync(Builds.Current, DataOf("current"), upgraded);
        await ShareWorkAsync(upgraded, [new(upgraded), new(other)]);
    }

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task A_handler_shares_the_work_and_its_dead_letters_with_an_old_worker(
        string release)
    {
        using var old = await RunningBuild.StartAsync(release, DataOf("old"));
        await using var cluster = new Cluster(onDisk: false);
        var current = await cluster.StartAsync(
            "current", o => o with { Bootstrap = [old.Listen] });
        ConcurrentQueue<string> failed = [];
        await using var handler = await current.Groups.JoinAsync<string>(
            Topic,
            HttpWorker.Group,
            (message, _) =>
            {
                failed.Enqueue(message.Value);
                throw new InvalidOperationException("This handler gives up on every message.");
            },
            new() { MaxAttempts = 1 });
        var worker = new HttpWorker(old);

        await old.UntilAsync("work for both workers", async () =>
        {
            await PublishAsync(old);
            await worker.WorkAsync();
            return worker.Handled.Count > 0 && !failed.IsEmpty;
        });

        await old.UntilAsync("that each message is handled or a dead letter", async () =>
        {
            await worker.WorkAsync();
            return !_published.Except(worker.Handled).Except(failed).Any()
                && await worker.FigureAsync("lag") == 0
                && await worker.FigureAsync("deadLetters") > 0;
        });
    }

    [Theory]
    [Row("G58")]
    [WithRelease(Builds.LastRelease)]
    public async Task An_old_worker_is_never_reported_as_paused(string release)
    {
        using var old = await RunningBuild.StartAsync(release, DataOf("old"));
        await using var cluster = new Cluster(onDisk: false);
        var current = await cluster.StartAsync(
            "current", o => o with { Bootstrap = [old.Listen] });
        await using var own = await current.Groups.JoinAsync(Topic, HttpWorker.Group);
        Assert.True(await current.Groups.PauseAsync(Topic, HttpWorker.Group));
        var worker = new HttpWorker(old);

        await old.UntilAsync("a warning about the old worker", async () =>
        {
            await PublishAsync(old);
            await worker.WorkAsync();
            return worker.Handled.Count > 0 && current.Groups.Find(Topic, HttpWorker.Group)!
                .Problems.Any(problem => problem.Contains("although the group is paused"));
        });

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => current.Groups.PauseAsync(Topic, HttpWorker.Group));
        Assert.Equal(GossipErrorCodes.PauseRefused, refusal.Code);
        Assert.True(await current.Groups.ResumeAsync(Topic, HttpWorker.Group));
    }

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task An_old_worker_behind_a_relay_shares_a_group_with_many_logs(string release)
    {
        var topic = new TopicName(Topic);
        await using var cluster = new Cluster(onDisk: false)
        {
            Tune = (_, options) => options with { Topics = [topic] },
        };
        var current = await cluster.StartAsync("current", null);
        for (var log = 0; log < 60; log++)
        {
            await current.PublishAsync(Topic, "earlier");
            await current.EndLogAsync(topic);
        }

        ConcurrentQueue<string> handled = [];
        await using var handler = await current.Groups.JoinAsync<string>(
            Topic,
            HttpWorker.Group,
            (message, _) =>
            {
                handled.Enqueue(message.Value);
                return Task.CompletedTask;
            });
        await current.Groups.WaitUntilIdleAsync(Topic, HttpWorker.Group);
        using var old = await RunningBuild.StartAsync(release, DataOf("old"));
        await cluster.StartAsync(
            "relay", o => o with { Bootstrap = [old.Listen, current.Address!] });
        await old.UntilAsync("the other worker", async () =>
            (await old.GetAsync("/groups"))["groups"]!.AsArray() is [{ } group]
            && group["workers"]!.AsArray().Count == 1);
        var worker = new HttpWorker(old);

        await old.UntilAsync("work for both workers", async () =>
        {
            await PublishAsync(old);
            await worker.WorkAsync();
            return worker.Handled.Count >= 10 && handled.Count >= 70;
        });

        await old.UntilAsync("that each message is handled", async () =>
        {
            await worker.WorkAsync();
            return !_published.Except(worker.Handled).Except(handled).Any()
                && await worker.FigureAsync("lag") == 0;
        });
        Assert.DoesNotContain("earlier", worker.Handled);
    }

    /// <summary>
    /// Publishes until each worker has had work, and lets them finish it. There are enough messages
    /// that both workers also get some after a reset, however the buckets are divided.
    /// </summary>
    private async Task ShareWorkAsync(RunningBuild publisher, HttpWorker[] workers)
    {
        await publisher.UntilAsync("work for both workers", async () =>
        {
            await PublishAsync(publisher);
            await Task.WhenAll(workers.Select(worker => worker.WorkAsync()));
            return _published.Count >= 40 && workers.All(worker => worker.Handled.Count > 0);
        });
        await FinishAsync(workers);
    }

    /// <summary>A slow machine can cause repeats, but not of messages that were finished.</summary>
    private async Task FinishAsync(HttpWorker[] workers)
    {
        var handled = workers.SelectMany(worker => worker.Handled);
        await Cluster.UntilAsync(
            async () =>
            {
                await Task.WhenAll(workers.Select(worker => worker.WorkAsync()));
                var lags = await Task.WhenAll(workers.Select(worker => worker.FigureAsync("lag")));
                return !_published.Except(handled).Any() && lags.All(lag => lag == 0);
            },
            () => $"Not handled: {string.Join(", ", _published.Except(handled))}");
        Assert.Empty(handled.Except(_published));
    }

    private async Task PublishAsync(RunningBuild node)
    {
        var message = $"order {++_lastNumber}";
        await node.PublishAsync(Topic, message);
        _published.Add(message);
    }

    private string DataOf(string node) => Path.Combine(_directory.FullName, node);
}
