using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// The worker of one topic in a <see cref="PatternWorker"/>. It fetches only when its turn has
/// come. Messages that waited outside the state machine would keep their bucket from moving to
/// another node, and would be reported as stuck.
/// </summary>
internal sealed class PatternMember(NodeContext node, LocalWorker worker)
{
    /// <summary>Keeps a topic from asking in a loop while its messages are held back.</summary>
    private static readonly TimeSpan PauseAfterNothing = TimeSpan.FromMilliseconds(10);

    /// <summary>One is left for the other topics, in case all handlers of this one hang.</summary>
    private readonly int _handlersMax = Math.Max(1, worker.Options.MaxConcurrency - 1);
    private readonly Pulse _handlerEnded = new();
    private int _handlers;
    private long _lastToken;
    private bool _gotNothing;

    public LocalWorker Worker => worker;

    /// <summary>
    /// Each worker counts its tokens from a random number of 52 bits. A wrong guess is harmless,
    /// because a worker ignores the tokens that it does not know.
    /// </summary>
    public bool MayHaveIssued(long token) =>
        Volatile.Read(ref _lastToken) - token is >= 0 and < int.MaxValue;

    /// <summary>Asks for a turn whenever there are messages, until the worker leaves.</summary>
    public async Task OfferWorkAsync(TurnQueue<PatternMember> turns, CancellationToken stop)
    {
        while (!worker.IsLeaving)
        {
            var handlerEnded = _handlerEnded.Next;
            if (Volatile.Read(ref _handlers) >= _handlersMax)
            {
                await handlerEnded.WaitAsync(stop).ConfigureAwait(false);
                continue;
            }

            // This fails only with the actor, and the fetch then fails too.
            await worker.WaitForWorkAsync().WaitAsync(stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await turns.OfferAsync(this, stop).ConfigureAwait(false);
            if (_gotNothing)
            {
                await Task.Delay(PauseAfterNothing, node.Time, stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Uses a turn. A handler that gets messages must call <see cref="EndHandler"/>.
    /// </summary>
    public async Task<ImmutableArray<GroupDelivery>> FetchAsync(int messagesMax, bool isForHandler)
    {
        ImmutableArray<GroupDelivery> batch = [];
        try
        {
            batch = await worker.FetchAsync(messagesMax, TimeSpan.Zero, isForHandler)
                .ConfigureAwait(false);
        }
        catch (GossipException)
        {
            // The actor is restarting or the store has failed, which is logged.
        }

        _gotNothing = batch.IsEmpty;
        if (!batch.IsEmpty)
        {
            Volatile.Write(ref _lastToken, batch[^1].Token);
            Interlocked.Add(ref _handlers, isForHandler ? 1 : 0);
        }

        return batch;
    }

    public void EndHandler()
    {
        Interlocked.Decrement(ref _handlers);
        _handlerEnded.Beat();
    }
}
