using System.Globalization;

namespace Gossip.TestKit;

/// <summary>Limits a wait, and says what was missing when the time is over.</summary>
internal sealed class Deadline(TimeProvider time)
{
    public static readonly TimeSpan Default = TimeSpan.FromSeconds(30);

    /// <summary>Long enough for a debugging session, and within the range of a timer.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromDays(1);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public TimeSpan Timeout
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(value, TimeSpan.Zero);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, Longest);
            field = value;
        }
    } = Default;

    /// <param name="wait">The wait, which ends when its token is cancelled.</param>
    /// <param name="describe">Says in whole sentences what has not happened.</param>
    /// <param name="stop">The caller's token.</param>
    public async Task<T> WaitAsync<T>(
        Func<CancellationToken, Task<T>> wait, Func<Task<string>> describe, CancellationToken stop)
    {
        var timeout = Timeout;
        using var late = new CancellationTokenSource(timeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token);
        try
        {
            return await wait(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
            when (limit.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            var seconds = timeout.TotalSeconds.ToString(CultureInfo.InvariantCulture);
            throw new TimeoutException(
                $"Timed out after {seconds} s. {await describe().ConfigureAwait(false)}");
        }
    }

    public Task WaitAsync(
        Func<CancellationToken, Task> wait, Func<Task<string>> describe, CancellationToken stop) =>
        WaitAsync<bool>(
            async limit =>
            {
                await wait(limit).ConfigureAwait(false);
                return true;
            },
            describe,
            stop);

    /// <summary>Waits until a function finds nothing missing.</summary>
    public Task PollAsync(Func<Task<List<string>>> findMissing, CancellationToken stop)
    {
        List<string> missing = [];
        return WaitAsync(PollUntilAsync, () => Task.FromResult(string.Join(' ', missing)), stop);

        async Task PollUntilAsync(CancellationToken limit)
        {
            while (true)
            {
                // A look can hang, for example in the database of an outbox.
                missing = await findMissing().WaitAsync(limit).ConfigureAwait(false);
                if (missing.Count == 0)
                {
                    return;
                }

                await Task.Delay(PollInterval, time, limit).ConfigureAwait(false);
            }
        }
    }
}
