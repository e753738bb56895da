namespace Gossip.Tests.Requests;

/// <summary>
/// Three slow requests, for which the responders "b" and "c" make their offers only after "a" has
/// started one.
/// </summary>
internal sealed class SpreadRound
{
    private readonly TaskCompletionSource _allStarted =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private int _started;

    public bool Offers(string responder) => responder == "a" || Volatile.Read(ref _started) > 0;

    public async Task<string> RespondAsync(string responder)
    {
        if (Interlocked.Increment(ref _started) == 3)
        {
            _allStarted.SetResult();
        }

        // Requests that queue at one responder never run together.
        await _allStarted.Task.WaitAsync(TimeSpan.FromSeconds(2), TimeProvider.System)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return responder;
    }
}
