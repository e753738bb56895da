namespace Gossip.NodeSimulation.Tests;

/// <summary>One worker for all tests, because each new one compiles the node again.</summary>
public sealed class SharedWorker : IDisposable
{
    internal Simulator Simulator { get; } = new();

    public void Dispose() => Simulator.Dispose();
}

[CollectionDefinition(nameof(SharedWorker))]
public sealed class SharedWorkerDefinition : ICollectionFixture<SharedWorker>;
