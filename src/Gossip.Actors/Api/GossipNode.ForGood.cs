using Gossip.Actors.Features.Tracing;

namespace Gossip.Actors;

/// <summary>Operations that cannot be undone.</summary>
public sealed partial class GossipNode
{
    /// <summary>
    /// Stops replicating a topic on this node, also after a restart, and deletes its messages,
    /// publish keys, durable subscriptions, consumer groups and dead letters here. Other nodes keep
    /// theirs. Readers end with the error topic-unknown. Publishing or subscribing by name joins a
    /// public topic again, and its messages then come back from peers with new positions.
    /// </summary>
    /// <param name="topic">The name of a joined topic.</param>
    /// <param name="force">
    /// Leaves even if no connected peer holds some of its entries, a durable subscription has not
    /// acknowledged all of them, or this node owns the topic. Only cluster members and invited
    /// writers count as peers. With a shared database, it is required for every durable topic,
    /// because all seats of the application leave it.
    /// </param>
    /// <param name="cancellationToken">Cancels the checks; not the deletion.</param>
    /// <exception cref="GossipException">
    /// force-required; topic-in-use: a topic actor or a worker runs here; removal-refused: the
    /// options name or protect the topic; topic-unknown, store-…, stopped.
    /// </exception>
    public async Task<TopicRemoval> LeaveTopicAsync(
        string topic, bool force = false, CancellationToken cancellationToken = default)
    {
        var joined = JoinedTopic(topic);
        var leaving = Seats?.Topics.LeaveAsync(joined, force, cancellationToken)
            ?? _features.Removal.Leaving.LeaveAsync(joined, force, cancellationToken);
        return await FinishAsync().AbandonOn(cancellationToken).ConfigureAwait(false);

        async Task<TopicRemoval> FinishAsync()
        {
            var removal = await leaving.ConfigureAwait(false);
            Checkpoints.Forget(joined.Name);
            return removal;
        }
    }

    /// <summary>
    /// Deletes the messages that a topic has so far, on this node only. They do not come back from
    /// peers, and the node goes on replicating new ones. In a topic with an owner, the last entry
    /// of each log stays.
    /// </summary>
    /// <param name="topic">The name of a joined topic.</param>
    /// <param name="force">
    /// Purges even if no connected peer holds some of the entries, a durable subscription has not
    /// acknowledged all of them, a consumer group has not handled them, or a topic actor reads the
    /// topic.
    /// </param>
    /// <param name="cancellationToken">Cancels the purge. Deleted messages stay deleted.</param>
    /// <exception cref="GossipException">
    /// force-required; removal-refused: the topic is protected or has replicated entities;
    /// topic-unknown, store-…, stopped.
    /// </exception>
    public async Task<TopicRemoval> PurgeTopicAsync(
        string topic, bool force = false, CancellationToken cancellationToken = default) =>
        await _features.Removal.Purge.PurgeAsync(JoinedTopic(topic), force, cancellationToken)
            .AbandonOn(cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Makes a retired application of the shared database leave all its topics, so that its limits
    /// no longer keep their messages. This deletes its subscriptions, the progress of its groups,
    /// the state of its topic actors, and the topics that no other application has.
    /// </summary>
    /// <param name="application">The name of an application of which no instance runs.</param>
    /// <param name="force">Forgets it even if that deletes messages at once.</param>
    /// <param name="cancellationToken">Cancels the work. Repeat the call to finish it.</param>
    /// <returns>The number of topics that the application had.</returns>
    /// <exception cref="GossipException">
    /// force-required; removal-refused: the application runs or is unknown, or the node has no
    /// shared database; store-…, stopped.
    /// </exception>
    internal async Task<int> ForgetApplicationAsync(
        string application, bool force = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(application);
        var retired = Seats?.Retired ?? throw new GossipException(
            "removal-refused",
            "An application can be forgotten only in a shared database. This node has a store of "
            + "its own.");
        return await retired.ForgetAsync(application, force, cancellationToken)
            .AbandonOn(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Permanently ends the log that this node writes in a topic, with a last signed entry; peers
    /// expect no more entries of it. A later publish begins a new log.
    /// </summary>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public Task EndLogAsync(TopicName topic, CancellationToken stop = default) =>
        _node.Messaging.Publisher.PublishAsync(IdOf(topic), [], new(), stop);

    /// <summary>
    /// Skips the missing entries of a log up to a slot, so that this node delivers what waits for
    /// them. Use it when all their copies are destroyed. An entry that arrives after all is
    /// delivered late. Does nothing if the slot is already skipped.
    /// </summary>
    /// <param name="topic">The topic in which delivery waits.</param>
    /// <param name="slot">The missing entry, as <see cref="Dot.Name"/> writes it.</param>
    /// <param name="stop">Cancels the wait.</param>
    /// <exception cref="GossipException">
    /// entry-invalid, skip-refused, topic-unknown, store-…, stopped.
    /// </exception>
    internal async Task SkipEntriesAsync(
        TopicName topic, string slot, CancellationToken stop = default)
    {
        ArgumentNullException.ThrowIfNull(slot);
        if (!SlotName.TryParse(slot, out var dot))
        {
            throw new GossipException(
                "entry-invalid",
                $"'{slot}' is not a slot. Give LOG#NUMBER, as gossip diagnose prints it.");
        }

        var id = IdOf(topic);
        await _node.Messaging.Publisher.AskAsync(id, call => new Signal.Skip(id, call, dot), stop)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Replaces this node's key. Each log that it writes ends with an entry that names the new key
    /// and is signed by both; then the key files are swapped. Nothing more is published until a
    /// restart, after which the node has the new identity. The next call or start finishes an
    /// interrupted rotation.
    /// </summary>
    /// <exception cref="GossipException">
    /// key-given, key-unwritable, store-…, topic-…, stopped.
    /// </exception>
    public Task<KeyRotation> RotateKeyAsync(CancellationToken stop = default) =>
        _node.Administration.KeyRotation.RunAsync(stop).AbandonOn(stop);

    /// <summary>Finds a topic by its name or its reference, without joining it.</summary>
    private TopicRef JoinedTopic(string topic)
    {
        var named = Resolve(topic);
        var joined = GetTopic(named.Name);
        return named.Id is { } id && id != joined.Id
            ? throw new GossipException(
                "topic-unknown", $"This node has joined another topic named '{named.Name}'.")
            : joined;
    }
}
