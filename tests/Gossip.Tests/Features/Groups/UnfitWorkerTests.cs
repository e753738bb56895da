using System.Reflection;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Storage;
using Gossip.Tests.Diagnosis;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>Buckets go to the workers whose nodes can read their messages.</summary>
[Row("G23")]
[Slow]
public sealed class UnfitWorkerTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(Cluster.Topic);

    private readonly GroupRig _rig = new();
    private readonly IEntryStore _store = DispatchProxy.Create<IEntryStore, FaultyStore>();
    private readonly TaskCompletionSource _repaired = new();

    private FaultyStore Faulty => (FaultyStore)_store;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_worker_whose_store_fails_loses_its_buckets_and_gets_them_back(
        bool runsOnOneNode)
    {
        await using var cluster = new Cluster(onDisk: false);
        var fit = await cluster.StartAsync("a", null);
        var unfit = await cluster.StartAsync("b", null, _store, fit);
        await JoinAsync(fit, unfit, GroupRig.Options with { RunOnOneNode = runsOnOneNode });
        await UntilUnfitWorksAsync(fit);

        Faulty.Faults[Topic] = new StoreException(StoreFault.Full, "The disk is full.");
        await AssertFitHandlesAllAsync(fit, unfit, "cannot store");

        Faulty.Faults.Clear();
        await AssertBucketsReturnAsync(fit, unfit);
    }

    [Fact]
    public async Task A_worker_whose_node_falls_behind_loses_its_buckets_and_gets_them_back()
    {
        await using var cluster = new Cluster(onDisk: false);
        var fit = await cluster.StartAsync("a", null);
        var unfit = await cluster.StartAsync("b", null, _store, fit);
        await JoinAsync(fit, unfit, GroupRig.Options);
        await UntilUnfitWorksAsync(fit);

        Faulty.Delays[Topic] = _repaired.Task;
        await AssertFitHandlesAllAsync(fit, unfit, "lacks messages");

        _repaired.SetResult();
        await AssertBucketsReturnAsync(fit, unfit);
    }

    [Fact]
    public async Task A_worker_gets_no_buckets_until_its_node_has_caught_up()
    {
        await using var cluster = new Cluster(onDisk: false);
        var fit = await cluster.StartAsync("a", null);
        await _rig.PublishAsync(fit, "history");
        await using (await _rig.JoinAsync(fit, "earlier"))
        {
            await _rig.FinishedAsync(1, fit);
        }

        _rig.Handled.Clear();
        Faulty.Delays[Topic] = _repaired.Task;
        var unfit = await cluster.StartAsync("b", null, _store, fit);
        await JoinAsync(fit, unfit, GroupRig.Options);
        await _rig.UntilAsync(fit, status => status.Workers.Count == 2);
        await AssertFitHandlesAllAsync(fit, unfit, "catching up");

        _repaired.SetResult();
        await AssertBucketsReturnAsync(fit, unfit);
    }

    /// <summary>Of these two names, "sick" is preferred for a group on one node.</summary>
    private async Task JoinAsync(GossipNode fit, GossipNode unfit, ConsumerGroupOptions options)
    {
        await _rig.JoinAsync(fit, "fit", options);
        await _rig.JoinAsync(unfit, "sick", options);
    }

    private Task UntilUnfitWorksAsync(GossipNode node) => _rig.UntilAsync(node, status =>
        status is { Problems: [], Workers: [var fit, { Buckets: > 0 } unfit] }
        && fit.Buckets + unfit.Buckets == Buckets.Count);

    private async Task AssertFitHandlesAllAsync(GossipNode fit, GossipNode unfit, string problem)
    {
        await _rig.PublishAsync(fit, GroupRig.Numbers(0, 100));
        await _rig.FinishedAsync(100, fit);

        Assert.All(_rig.Handled, handled => Assert.Equal("fit", handled.Worker));
        foreach (var node in new[] { fit, unfit })
        {
            await _rig.UntilAsync(node, status => status.Workers is [_, { Buckets: 0 }]
                && status.Problems.Any(p => p.Contains("'sick'") && p.Contains(problem)));
        }
    }

    private async Task AssertBucketsReturnAsync(GossipNode fit, GossipNode unfit)
    {
        await UntilUnfitWorksAsync(fit);
        await _rig.PublishAsync(fit, GroupRig.Numbers(100, 100));
        await _rig.FinishedAsync(200, fit, unfit);

        Assert.Contains(_rig.Handled, handled => handled.Worker == "sick");
        Assert.Equal(GroupRig.Numbers(0, 200), _rig.Messages.Order());
    }
}
