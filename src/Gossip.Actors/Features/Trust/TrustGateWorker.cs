using Gossip.Actors.Features.Trust.Rules;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Trust;

/// <summary>
/// Keeps the members of trust-gated topics in line with their scores: invites and revokes at each
/// change of a score, rule or member. What fails is retried: each pass compares everything anew, so
/// no state has to be kept.
/// </summary>
internal sealed class TrustGateWorker(
    ITrustSource trust,
    IGatedTopics topics,
    GossipTimeoutOptions times,
    TimeProvider time,
    ILogger logger)
{
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            Task changes = Task.WhenAny(trust.NextChange, topics.NextChange);
            var isDone = await TendAsync(stop).ConfigureAwait(false);
            await changes
                .WaitAsync(isDone ? Timeout.InfiniteTimeSpan : times.ActorRetry, time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Updates each topic by itself: an error in one does not affect another.</summary>
    private async Task<bool> TendAsync(CancellationToken stop)
    {
        var isDone = true;
        foreach (var topic in topics.Topics)
        {
            IEnumerable<Func<Task>> changes = [];
            isDone &= await TryAsync(topic, Decide, stop).ConfigureAwait(false);
            foreach (var change in changes)
            {
                isDone &= await TryAsync(topic, change, stop).ConfigureAwait(false);
            }

            async Task Decide() =>
                changes = await ChangesAsync(topic, stop).ConfigureAwait(false);
        }

        return isDone;
    }

    private async Task<IEnumerable<Func<Task>>> ChangesAsync(
        GatedTopic topic, CancellationToken stop)
    {
        var members = await topics.MembersAsync(topic.Name, stop).ConfigureAwait(false);
        var ranked = await trust.ReachingAsync(topic.Owner, topic.Rules.StayTrust, stop)
            .ConfigureAwait(false);
        var decision = TrustGate.Decide(topic.Rules, members, ranked);

        // Revoke first: removing lost rights is more urgent than granting new ones.
        return
        [
            .. decision.Close.Select(member =>
                (Func<Task>)(() => topics.RevokeAsync(topic.Name, member.Who, stop))),
            .. decision.Admit.Where(who => !who.Equals(topic.Owner)).Select(who =>
                (Func<Task>)(() => topics.InviteAsync(topic.Name, who, stop))),
        ];
    }

    /// <summary>Runs a step; false when it failed and must be retried.</summary>
    private async Task<bool> TryAsync(GatedTopic topic, Func<Task> work, CancellationToken stop)
    {
        try
        {
            await work().ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return true;
        }
#pragma warning disable CA1031 // Not swallowed: said, and tried again. A source may throw anything.
        catch (Exception e)
#pragma warning restore CA1031
        {
            logger.GateStuck(topic.Name.Value, e.Message);
            return false;
        }
    }
}
