using Gossip.Actors.Api.Packages;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>Waits for the messages that another instance has published to a topic.</summary>
internal sealed class Handover(DbOutbox outbox, string topic)
{
    /// <summary>After this time, the relay looks whether another instance did the work.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private string? _missing;
    private string? _givenUp;
    private long _missingSince;

    private TimeSpan Limit => outbox.Options.HandoverTimeout;

    /// <exception cref="TimeoutException">The relay must not publish yet.</exception>
    public async Task WaitAsync(DbContext db, OutboxTopic state, CancellationToken stop)
    {
        // Without a token, only a missing topic could cause a wait, and the publish reports that.
        var token = state.OrderToken;
        if (token.Length == 0 || token == _givenUp)
        {
            return;
        }

        if (token != _missing)
        {
            _missingSince = outbox.Time.GetTimestamp();
        }

        if (await TryReachAsync(token, stop).ConfigureAwait(false))
        {
            return;
        }

        _missing = token;
        if (Limit == Timeout.InfiniteTimeSpan)
        {
            throw CreateRefusal();
        }

        var age = await outbox.Tokens.MeasureAsync(db, token, stop).ConfigureAwait(false);
        if (IsGoneForGood(state.Owner) && HasCaughtUp())
        {
            outbox.Logger.HandoverSkipped(outbox.Name, topic);
        }
        else if (outbox.Time.GetElapsedTime(_missingSince) >= Limit
            || (age >= Limit && HasCaughtUp()))
        {
            outbox.Logger.HandoverTimedOut(outbox.Name, topic, Limit);
        }
        else
        {
            throw CreateRefusal();
        }

        _givenUp = token;
    }

    private static TimeoutException CreateRefusal() => new(
        "This node has not yet received the last messages that another instance has published. "
        + "Check that the instances are connected as peers.");

    private async Task<bool> TryReachAsync(string token, CancellationToken stop)
    {
        using var deadline = new CancellationTokenSource(WaitMax, outbox.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
        try
        {
            await outbox.Node.WaitForOrderTokenAsync(topic, token, either.Token)
                .ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>
    /// Messages that the database lacks were lost in a restore, unless a member has a disk. An
    /// instance with a disk that has run beside this one is probably restarting.
    /// </summary>
    private bool IsGoneForGood(string? owner) => NodeSeats.AreOnlyMembers(outbox.Node, topic)
        || (StopMark.Matches(owner)
            && !NodePeers.ListMet(outbox.Node).Any(peer => owner == StopMark.Naming(peer)));

    /// <summary>Until then, the messages can still come from a member that has a copy.</summary>
    private bool HasCaughtUp() => IrreversibleActions.AreAllowed(
        outbox.Node, topic, $"the rows of the outbox of {outbox.Name}",
        waitAlone: Limit, waitIfRestored: Limit, needsReliableTime: false);
}
