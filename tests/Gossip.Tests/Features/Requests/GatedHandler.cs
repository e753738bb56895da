using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Requests;

/// <summary>Records its requests, and holds the request "slow" until it is opened.</summary>
internal sealed class GatedHandler(string name = "gated")
{
    public const string Slow = "slow";

    private readonly TaskCompletionSource _gate =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ConcurrentQueue<string> Started { get; } = new();

    /// <summary>The token of the last request that was held.</summary>
    public CancellationToken Token { get; private set; }

    public void Open() => _gate.TrySetResult();

    public Task WaitUntilHeldAsync() => Cluster.UntilAsync(
        () => Task.FromResult(Started.Contains(Slow)), () => "The handler was not called.");

    public async Task<string> RespondAsync(Message<string> request, CancellationToken token)
    {
        Token = request.Value == Slow ? token : Token;
        Started.Enqueue(request.Value);
        await (request.Value == Slow ? _gate.Task : Task.CompletedTask);
        return $"{name}:{request.Value}";
    }
}
