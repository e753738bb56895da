using Gossip.Actors;
using Gossip.Host.Tests.Lifecycle.Instances;

namespace Gossip.Host.Tests.Lifecycle.Checks;

/// <summary>The caller of a running request gets its reply, and the successor answers the next.
/// </summary>
internal sealed class ResponderCheck(Peer peer) : FeatureCheck
{
    private static readonly GossipRequestOptions Patient =
        new() { Timeout = Site.Deadline, ResponderWait = Site.Deadline };

    private Task _running = Task.CompletedTask;

    public override async Task BeginWorkAsync(Instance instance)
    {
        _running = ExpectReplyAsync(Work.Slow);
        await await Task.WhenAny(instance.Work.SlowRequestBegan, _running);
    }

    public override Task VerifyEndAsync(Instance ended) => _running;

    public override async Task VerifySuccessorAsync(Instance ended, Instance successor)
    {
        await ExpectReplyAsync("next");
        Assert.False(successor.Work.SlowRequestBegan.IsCompleted);
    }

    private async Task ExpectReplyAsync(string request)
    {
        var reply = await peer.Node.RequestAsync<string, string>(Work.QuoteTopic, request, Patient);
        Assert.Equal($"{request} quote", reply);
    }
}
