namespace Gossip.Actors;

/// <summary>The limits that libraries declare for their topics.</summary>
public sealed partial class GossipNode
{
    internal ReplayedLabels Replayed => _node.Frame.Replayed;

    /// <inheritdoc/>
    public async Task DeclareLimitsAsync(
        TopicLimits limits, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(limits);
        if (limits.RangeRefusal is { } reason)
        {
            throw new ArgumentException(reason, nameof(limits));
        }

        await HubTopics.WaitBrieflyAsync(limits.Topic, cancellationToken).ConfigureAwait(false);
        _node.Frame.DeclareLimits(HubTopics.Resolve(limits.Topic).Name, limits);
    }

    /// <summary>Whether a limit of this node, and not of a policy, may delete entries.</summary>
    internal bool DeletesFrom(TopicName topic)
    {
        var retention = Options.Retention;
        var chosen = ChooseLimits(topic);
        return topic.IsInMemory
            || (AppliedLimits.Of(retention, topic, chosen) is { IsProtected: false } limits
                && (limits.Effective.IsBounded || retention.BytesMax > 0));
    }

    /// <summary>Sets <see cref="TopicFacts.IsUnused"/>, also before the topic is joined.
    /// </summary>
    internal void SkipWhileUnused(TopicName topic, Func<bool> isUnused) =>
        _node.Outputs.Facts.UnusedChecks[topic] = isUnused;

    internal ChosenLimits ChooseLimits(TopicName topic)
    {
        var declared = _node.Outputs.Facts.DeclaredLimits.GetValueOrDefault(topic);
        return ChosenLimits.Of(topic, Options.Retention.Topics, declared, HubTopics.Contains);
    }
}
