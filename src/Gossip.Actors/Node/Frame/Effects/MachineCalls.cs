using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Effects;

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

    /// <summary>Has every topic pass the entries that wait for a push to its sessions.</summary>
    /// <param name="actorsEnded">Ends the wait, because nobody would answer any more.</param>
    public async Task FlushPushesAsync(Task actorsEnded)
    {
        Task answers = Task.WhenAll(
            from topic in router.All.Select(route => route.Id).OfType<MachineId.Topic>()
            select CallAsync<ImmutableArray<Receipt>>(
                topic, call => new Signal.FlushPushes(topic.Id, call)));

        // A topic that is restarting has nothing to push.
        await Task.WhenAny(answers.IgnoreFailureAsync(), actorsEnded).ConfigureAwait(false);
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
