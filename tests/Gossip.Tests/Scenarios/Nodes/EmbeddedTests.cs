using Gossip.Actors.Transport;

namespace Gossip.Tests.Nodes;

/// <summary>What every runtime must do for a node, on our own.</summary>
[Slow]
public sealed class AccessTests : AccessSuite
{
    private protected override Cluster NewCluster() => new();
}

public sealed class ErasureTests : ErasureSuite
{
    private protected override Cluster NewCluster() => new();
}

public sealed class KeyRotationTests : KeyRotationSuite
{
    private protected override Cluster NewCluster() => new();
}

[Slow]
public sealed class TopicActorTests : TopicActorSuite
{
    private readonly MemoryNetwork _network = new();

    private protected override Cluster NewCluster() => new(_network);
}

[Slow]
public sealed class RetentionTests : RetentionSuite
{
    private readonly MemoryNetwork _network = new();

    private protected override Cluster NewCluster(Func<string, TimeProvider> time) =>
        new(_network) { Time = time };
}
