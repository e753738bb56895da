using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Frame.Calls;

/// <summary>Lets readers wait through an outage of the store. Thread-safe.</summary>
internal sealed class StoreWaits(OutageLog log, TimeProvider time, CancellationToken stopping)
{
    /// <summary>Each attempt can open a connection, and a node can have many readers.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<object, string> _reasons = new();

    public OutageLog Log => log;

    /// <summary>Repeats a step until the store works. A repetition must be harmless.</summary>
    /// <param name="attempt">The step.</param>
    /// <param name="stop">Ends the wait, also during an attempt.</param>
    /// <param name="giveUp">Ends the wait only after an attempt has failed.</param>
    /// <exception cref="GossipException">stopped, or an error that no waiting can fix.</exception>
    public async Task<T> RepeatAsync<T>(
        Func<Task<T>> attempt, CancellationToken stop, CancellationToken giveUp = default)
    {
        object? waiter = null;
        try
        {
            while (true)
            {
                try
                {
                    return await attempt().AbandonOn(stop).ConfigureAwait(false);
                }
                catch (GossipException e)
                    when (e.InnerException is StoreException { CanPass: true })
                {
                    _reasons[waiter ??= new()] = e.Message;
                    log.Note(e.Message);
                }
                catch (OutOfMemoryException)
                {
                    _reasons[waiter ??= new()] = "The process lacks the memory to read from it.";
                }

                await PauseAsync(stop, giveUp).ConfigureAwait(false);
            }
        }
        finally
        {
            if (waiter is not null)
            {
                _reasons.TryRemove(waiter, out _);
            }
        }
    }

    /// <summary>The same for a step without a result.</summary>
    public Task RepeatAsync(
        Func<Task> attempt, CancellationToken stop, CancellationToken giveUp = default) =>
        RepeatAsync(
            async () =>
            {
                await attempt().ConfigureAwait(false);
                return true;
            },
            stop, giveUp);

    public IEnumerable<NodeProblem> FindProblems() => _reasons.Take(1).Select(
        waiter => new NodeProblem(
            NodeProblemCodes.StoreUnavailable,
            $"Readers are waiting for the store. {waiter.Value}",
            "They continue when the store works again.")
        {
            IsOutage = true,
        });

    private async Task PauseAsync(CancellationToken stop, CancellationToken giveUp)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, giveUp, stopping);
        await Task.Delay(RetryDelay, time, ended.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        if (stopping.IsCancellationRequested)
        {
            throw CallErrors.Stopped;
        }

        giveUp.ThrowIfCancellationRequested();
    }
}
