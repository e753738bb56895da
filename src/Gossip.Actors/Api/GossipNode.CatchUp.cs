namespace Gossip.Actors;

/// <summary>Waiting for the first catch-up.</summary>
public sealed partial class GossipNode
{
    internal TopicConditions Conditions => _node.Conditions;

    /// <summary>
    /// Waits until this node has, for the first time, what its members have of a topic, and its
    /// entities have applied it. That is remembered, so after a restart the task completes at once,
    /// even offline. A memory topic is empty after a restart, and catches up again.
    /// </summary>
    /// <param name="topic">The name or reference of the topic. It is joined if necessary.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>
    /// False if the node has stopped waiting without having caught up, because no member sent it
    /// the topic within <see cref="GossipTimeoutOptions.CatchUpTimeout"/>.
    /// <see cref="TopicStatus.ConditionReason"/> then says why. An empty node keeps waiting while a
    /// node at a bootstrap address is silent or refuses it.
    /// </returns>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public async Task<bool> WaitForCatchUpAsync(
        string topic, CancellationToken cancellationToken = default)
    {
        var name = await UseAsync(topic, cancellationToken).ConfigureAwait(false);
        return await WaitForFirstCatchUpAsync(IdOf(name), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for the first catch-up of all topics that this node has joined.</summary>
    /// <returns>False if the node has stopped waiting for any of them.</returns>
    /// <exception cref="GossipException">topic-unknown: one was left; stopped.</exception>
    public async Task<bool> WaitForCatchUpAsync(CancellationToken cancellationToken = default)
    {
        var hasCaughtUp = true;
        foreach (var (id, _) in _node.Topics.All.ToArray())
        {
            hasCaughtUp &=
                await WaitForFirstCatchUpAsync(id, cancellationToken).ConfigureAwait(false);
        }

        return hasCaughtUp;
    }

    /// <summary>Waits while a new node would answer from a part of the topic.</summary>
    /// <exception cref="GossipException">not-caught-up: the wait would not end by itself.
    /// </exception>
    internal async Task WaitUntilAnswersAsync(TopicName topic, CancellationToken stop)
    {
        const FitnessCause Lasting = FitnessCause.KeptOut;
        var last = await Conditions.WaitWhileAsync(
            IdOf(topic), report => Conditions.DelaysAnswers(report) && report.Cause != Lasting,
            stop).ConfigureAwait(false);
        if (last.Cause == Lasting)
        {
            throw new GossipException(
                GossipErrorCodes.NotCaughtUp, ConditionText.Describe(Lasting, [topic], Did));
        }
    }

    internal async Task<bool> WaitForFirstCatchUpAsync(TopicId topic, CancellationToken stop)
    {
        var report = await Conditions.WaitWhileAsync(topic, report => report.IsFirstWait, stop)
            .ConfigureAwait(false);
        return report.HasCaughtUp;
    }
}
