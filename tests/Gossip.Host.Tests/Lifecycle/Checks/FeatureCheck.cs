using Gossip.Host.Tests.Lifecycle.Instances;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Lifecycle.Checks;

/// <summary>
/// Uses one feature in a <see cref="Scenario"/>, and checks its promises. An instance that fails to
/// start begins no work, and may send nothing.
/// </summary>
internal abstract class FeatureCheck
{
    public static FeatureCheck Create(Feature feature, Site site, Peer peer) => feature switch
    {
        Feature.Publishing => new PublishingCheck(site, peer),
        Feature.Groups => new GroupCheck(peer),
        Feature.Responders => new ResponderCheck(peer),
        Feature.Outbox => new OutboxCheck(peer),
        Feature.Mqtt => new MqttCheck(site),
        Feature.SignalR => new SignalRCheck(site, peer),
        Feature.FusionCache => new CacheCheck(site, peer),
        _ => throw new ArgumentOutOfRangeException(nameof(feature)),
    };

    /// <summary>Begins the work that is still running when the ending begins.</summary>
    public virtual Task BeginWorkAsync(Instance instance) => Task.CompletedTask;

    /// <summary>Sends something immediately before the ending.</summary>
    public virtual Task SendLastAsync(Instance instance) => Task.CompletedTask;

    /// <summary>Checks what must hold without the help of a successor.</summary>
    public virtual Task VerifyEndAsync(Instance ended) => Task.CompletedTask;

    public virtual Task VerifySuccessorAsync(Instance ended, Instance successor) =>
        Task.CompletedTask;

    /// <summary>Waits for a condition. The scenario limits the time.</summary>
    protected static Task UntilAsync(Func<bool> condition) => Cluster.UntilAsync(
        () => Task.FromResult(condition()), () => "the condition of a check");
}
