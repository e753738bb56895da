using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Asks a state machine a question from outside the actors.</summary>
internal sealed class MachineCalls(SignalRouter router, PendingCalls calls, StoreAccess storage)
{
    /// <summary>Sends a signal that this state machine answers.</summary>
    public Task<T> CallAsync<T>(MachineId to, Func<CallId, Signal> ask)
    {
        var (call, answer) = calls.Begin<T>(to);
        router.Tell(ask(call));
        return answer;
    }

    /// <summary>Runs an anti-entropy round with one peer, or with all.</summary>
    public async Task<ImmutableArray<SyncResult>> SyncAsync(
        Did? peer, string? method, CancellationToken stop)
    {
        storage.ThrowIfStopping();
        return await CallAsync<ImmutableArray<SyncResult>>(
            new MachineId.AntiEntropy(), call => new Signal.SyncAsked(call, peer, method))
            .WaitAsync(stop).ConfigureAwait(false);
    }
}
