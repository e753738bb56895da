namespace Gossip.Actors.Api.Packages;

/// <inheritdoc cref="IAttemptOutbox"/>
internal abstract class AttemptOutbox
{
    public abstract PublishReceipt[]? TryAdd(
        string topic, IEnumerable<(OutgoingMessage Message, PublishOptions Options)> messages);

    public abstract bool TryCancel(string topic, string name, out bool? wasWaiting);

    /// <summary>Applies to the calling asynchronous method, and to all that it calls.</summary>
    public void TakePublishesOf(GossipNode node) => node.AttemptOutbox.Value = new Adapter(this);

    /// <summary>Keeps the node's own interface out of the packages.</summary>
    private sealed class Adapter(AttemptOutbox outbox) : IAttemptOutbox
    {
        public PublishReceipt[]? TryAdd(
            string topic,
            IEnumerable<(OutgoingMessage Message, PublishOptions Options)> messages) =>
            outbox.TryAdd(topic, messages);

        public bool TryCancel(string topic, string name, out bool? wasWaiting) =>
            outbox.TryCancel(topic, name, out wasWaiting);
    }
}
