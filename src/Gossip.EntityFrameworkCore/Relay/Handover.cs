namespace Gossip.EntityFrameworkCore;

/// <summary>Waits for the messages that another instance has published to a topic.</summary>
internal sealed class Handover(DbOutbox outbox, string topic)
{
    /// <summary>After this time, the relay looks whether another instance did the work.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private string? _missing;
    private string? _givenUp;
    private long _missingSince;

    /// <exception cref="TimeoutException">The relay must not publish yet.</exception>
    public async Task WaitAsync(string token, CancellationToken stop)
    {
        // Without a token, only a missing topic could cause a wait, and the publish reports that.
        if (token.Length == 0 || token == _givenUp)
        {
            return;
        }

        if (token != _missing)
        {
            _missingSince = outbox.Time.GetTimestamp();
        }

        using var deadline = new CancellationTokenSource(WaitMax, outbox.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
        try
        {
            await outbox.Node.WaitForOrderTokenAsync(topic, token, either.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            _missing = token;
            var timeout = outbox.Options.HandoverTimeout;
            if (timeout == Timeout.InfiniteTimeSpan
                || outbox.Time.GetElapsedTime(_missingSince) < timeout)
            {
                throw new TimeoutException(
                    "This node has not yet received the last messages that another instance has "
                    + "published. Check that the instances are connected as peers.");
            }

            _givenUp = token;
            outbox.Logger.HandoverTimedOut(outbox.Name, topic, timeout);
        }
    }
}
