namespace Gossip.NodeSimulation.Tests;

/// <summary>One worker for all tests, because each new one compiles the node again.</summary>
public sealed class SharedWorker : IDisposable
{
    internal Simulator Simulator { get; } = new();

    /// <summary>A second process, for the comparison of traces.</summary>
    internal Simulator Other { get; } = new();

    public void Dispose()
    {
        Simulator.Dispose();
        Other.Dispose();
    }
}

[CollectionDefinition(nameof(SharedWorker))]
public sealed class SharedWorkerDefinition : ICollectionFixture<SharedWorker>;
