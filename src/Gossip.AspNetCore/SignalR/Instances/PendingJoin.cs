namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>
/// Keeps the earlier messages of other instances from a client that joins a group. They may still
/// be on their way, but they arrive before their instance's answer to a round that begins now.
/// </summary>
/// <param name="context">This instance.</param>
/// <param name="round">A round that has not started before the join.</param>
/// <param name="caller">The instance that has asked for the join; null for this one.</param>
internal sealed class PendingJoin(InstanceContext context, FlushRound round, Sender? caller)
{
    /// <summary>It is a little before the end of the wait, because a timer can fire early.
    /// </summary>
    private readonly TimeSpan _deadline = context.Now + (context.JoinTime * 0.9);

    /// <summary>Completes when the client gets everything that is sent from then on.</summary>
    public async Task WaitAsync() => await round.Ended.WaitAsync(context.JoinTime, context.Time)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Whether a message may be older than the join, and is older than its end.</summary>
    public bool Excludes(string node, TimeSpan sentBy) => sentBy < _deadline
        && node != caller?.Node && !round.Ended.IsCompleted && !round.IsAnsweredBy(node);
}
