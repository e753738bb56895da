using Gossip.Host.Tests.Lifecycle.Instances;

namespace Gossip.Host.Tests.Lifecycle.Checks;

/// <summary>
/// A running handler finishes, or its message is handed over. The successor gets the messages that
/// were waiting, and none that were finished.
/// </summary>
internal sealed class GroupCheck(Peer peer) : FeatureCheck
{
    private readonly List<string> _orders = [];

    public override async Task BeginWorkAsync(Instance instance)
    {
        await OrderAsync("finished");
        await OrderAsync(Work.Slow);
        await OrderAsync("waiting");
        await instance.Work.SlowOrderBegan;
    }

    public override Task VerifyEndAsync(Instance ended)
    {
        var hadToFinish = ended.WaitsForHandlers && _orders.Contains(Work.Slow);
        Assert.Equal(hadToFinish, ended.Work.FinishedOrders.Contains(Work.Slow));
        return Task.CompletedTask;
    }

    /// <summary>The orders have one key, so a repeated one would precede the next.</summary>
    public override async Task VerifySuccessorAsync(Instance ended, Instance successor)
    {
        successor.Work.Release();
        await OrderAsync("next");
        await UntilAsync(() => successor.Work.FinishedOrders.Contains("next"));
        Assert.Equal(_orders, ended.Work.FinishedOrders.Concat(successor.Work.FinishedOrders));
    }

    private async Task OrderAsync(string order)
    {
        await peer.Node.PublishAsync(Work.OrderTopic, order, new() { PartitionKey = "ada" });
        _orders.Add(order);
    }
}
