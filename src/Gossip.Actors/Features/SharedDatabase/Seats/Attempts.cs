using System.Runtime.ExceptionServices;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>Lets the work on seats and topics continue after one of them has failed.</summary>
internal static class Attempts
{
    /// <summary>Returns a failure that a later attempt may not have, or null.</summary>
    public static async Task<Exception?> CatchAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
            return null;
        }
        catch (Exception e) when (e is StoreException or GossipException or TimeoutException)
        {
            return e;
        }
    }

    /// <summary>Repeats work that has failed, and throws the failure of the last attempt.</summary>
    public static async Task RepeatAsync(Func<Task> work, int attempts, Func<Task> pause)
    {
        for (var attempt = 1; attempt < attempts; attempt++)
        {
            if (await CatchAsync(work()).ConfigureAwait(false) is null)
            {
                return;
            }

            await pause().ConfigureAwait(false);
        }

        await work().ConfigureAwait(false);
    }

    /// <summary>Works on every item in turn, and then throws the first failure.</summary>
    public static async Task RunEachAsync<T>(IEnumerable<T> items, Func<T, Task> work)
    {
        Exception? first = null;
        foreach (var item in items)
        {
            var failure = await CatchAsync(work(item)).ConfigureAwait(false);
            first ??= failure;
        }

        if (first is not null)
        {
            ExceptionDispatchInfo.Throw(first);
        }
    }
}
