using Gossip.Actors.Api;
using Gossip.Actors.Features.Latest;

namespace Gossip.Actors;

/// <summary>Topics that keep the newest value of each key.</summary>
public sealed partial class GossipNode
{
    /// <summary>The latest-value topics of this node, by name.</summary>
    internal IReadOnlyList<LatestStatus> LatestTopics => _features.Latest.Statuses;

    internal LatestTopics Latest => _features.Latest;

    /// <summary>
    /// Returns the newest value of each key in a topic. From now on, also after a restart, this
    /// node deletes the topic's older messages, including those without a key. Further calls share
    /// the same values, and nothing needs to be disposed of.
    /// </summary>
    /// <typeparam name="T">A registered type, <see cref="string"/> or bytes.</typeparam>
    /// <param name="topic">The name or reference of the topic. It is joined if necessary.</param>
    /// <param name="options">How long old messages stay, and whether reads wait.</param>
    /// <param name="cancellationToken">Cancels the wait for the stored values.</param>
    /// <exception cref="GossipException">
    /// force-required: the topic has messages without a key; latest-topic-conflict: it has entities
    /// or topic actors; message-type-unknown, options-invalid, topic-in-memory, topic-unknown,
    /// store-…, stopped.
    /// </exception>
    public async Task<ILatestValues<T>> OpenLatestAsync<T>(
        string topic, LatestOptions? options = null, CancellationToken cancellationToken = default)
        where T : notnull
    {
        options ??= new();
        options.Check();
        new MessageReader<T>(Messages).ThrowIfSelectsNothing();
        DurableFeature.LatestValues.ThrowIfInMemory(topic);
        Replayed.Add(topic);
        var name = await UseAsync(topic, cancellationToken).ConfigureAwait(false);
        var open = await Latest
            .EnableAsync(GetTopic(name), options, waits: false, cancellationToken)
            .AbandonOn(cancellationToken).ConfigureAwait(false);

        // The node's own features decide for themselves when they know enough to act.
        return HubTopics.IsValues(name)
            ? new OneSiteValues<T>(this, name.Value, options, open)
            : new LatestValues<T>(this, open, name.IsInternal ? false : options.ChosenWait);
    }

    /// <summary>As <see cref="OpenLatestAsync{T}"/>, with all values as bytes.</summary>
    public Task<ILatestValues<ReadOnlyMemory<byte>>> OpenLatestAsync(
        string topic, LatestOptions? options = null,
        CancellationToken cancellationToken = default) =>
        OpenLatestAsync<ReadOnlyMemory<byte>>(topic, options, cancellationToken);
}
