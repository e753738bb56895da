using Gossip.Actors.Runtime;

namespace Gossip.Actors.Packages;

/// <inheritdoc cref="IAttemptOutbox"/>
internal abstract class AttemptOutbox : IAttemptOutbox
{
    public abstract PublishReceipt[]? TryAdd(
        string topic, IEnumerable<(OutgoingMessage Message, PublishOptions Options)> messages);

    public abstract bool TryCancel(string topic, string name, out bool? wasWaiting);

    /// <summary>Applies to the calling asynchronous method, and to all that it calls.</summary>
    public void TakePublishesOf(GossipNode node) => node.AttemptOutbox.Value = this;
}
