using Gossip.Actors;
using Gossip.Actors.Api.Contracts;

namespace Gossip.Tests.Nodes;

/// <summary>A clock that can skip the time after which a reader counts as stuck.</summary>
internal sealed class StallClock : TimeProvider
{
    private long _skipped;

    public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);

    public override DateTimeOffset GetUtcNow() =>
        base.GetUtcNow().AddSeconds(Interlocked.Read(ref _skipped) / (double)TimestampFrequency);

    public void Skip() => Interlocked.Add(
        ref _skipped, (long)ReaderProgress.DefaultStuckAfter.TotalSeconds * TimestampFrequency);

    /// <summary>Lets that time pass, and returns the node's fault.</summary>
    public string? SkipAndCheck(GossipNode node)
    {
        node.ReaderWatch.Check();
        Skip();
        node.ReaderWatch.Check();
        return node.ConsumerFault();
    }

    public Task UntilStuckAsync(GossipNode node, string reader) => Cluster.UntilAsync(
        () => Task.FromResult(
            SkipAndCheck(node)?.Contains(reader, StringComparison.Ordinal) == true),
        () => $"the fault is '{node.ConsumerFault()}'");

    public Task UntilHealthyAsync(GossipNode node) => Cluster.UntilAsync(
        () => Task.FromResult(SkipAndCheck(node) is null), () => $"{node.ConsumerFault()}");
}
