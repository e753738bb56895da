using Gossip.Host.Tests.Lifecycle.Instances;

namespace Gossip.Host.Tests.Lifecycle.Checks;

/// <summary>
/// A message whose publish was acknowledged reaches the peer. It needs the successor for that only
/// if a warning has said so.
/// </summary>
internal sealed class PublishingCheck(Site site, Peer peer) : FeatureCheck
{
    private const string Topic = Site.EventTopic;

    private readonly List<string> _acknowledged = [];

    public override Task SendLastAsync(Instance instance) => PublishAsync(instance, "last");

    public override Task VerifyEndAsync(Instance ended) =>
        site.Log.HasWarned("Gossip", $"1 in '{Topic}'")
            ? Task.CompletedTask
            : peer.ExpectAsync(Topic, _acknowledged);

    public override async Task VerifySuccessorAsync(Instance ended, Instance successor)
    {
        await PublishAsync(successor, "next");
        await peer.ExpectAsync(Topic, _acknowledged);
    }

    private async Task PublishAsync(Instance instance, string text)
    {
        await instance.PublishAsync(Topic, text);
        _acknowledged.Add(text);
    }
}
