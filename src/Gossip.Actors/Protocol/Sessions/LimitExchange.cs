namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// The limits of single topics that this node and one peer have told each other in their
/// subscriptions. Topics without limits take no memory.
/// </summary>
internal sealed class LimitExchange
{
    private readonly Dictionary<Hash, KeepBounds> _told = [];
    private readonly Dictionary<Hash, KeepBounds> _heard = [];

    /// <summary>Returns the message that names a topic, and records its limits as told.</summary>
    public GossipMessage.Subscribe Subscribe(TopicToken token, AppliedLimits? limits)
    {
        Set(_told, token, BoundsOf(limits));
        return new(token) { Limits = BoundsOf(limits) };
    }

    public bool AreUntold(TopicToken token, AppliedLimits? limits) =>
        _told.GetValueOrDefault(token.Hash) != BoundsOf(limits);

    /// <summary>Records the peer's limits, and returns whether they have changed.</summary>
    public bool Hear(TopicToken token, KeepBounds limits) => Set(_heard, token, limits);

    /// <inheritdoc cref="Signal.Subscribed.KeepsLess"/>
    public bool PeerKeepsLess(TopicToken token, AppliedLimits? own) =>
        _heard.GetValueOrDefault(token.Hash).AreShorterThan(own?.Effective ?? default);

    private static bool Set(Dictionary<Hash, KeepBounds> all, TopicToken token, KeepBounds limits)
    {
        all.Remove(token.Hash, out var before);
        if (limits.IsBounded)
        {
            all[token.Hash] = limits;
        }

        return before != limits;
    }

    private static KeepBounds BoundsOf(AppliedLimits? limits) => limits?.Sparing ?? default;
}
