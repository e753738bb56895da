namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Tokens that name topics on one link, made from both hellos' nonces. Only topics that this node
/// carries have one, so their number is bounded.
/// </summary>
internal sealed class TopicTokens(Nonce own, Nonce peer)
{
    private readonly Dictionary<TopicId, TopicToken> _tokens = [];
    private readonly Dictionary<TopicToken, TopicId> _topics = [];

    /// <summary>Whether the peer's messages about this topic are understood.</summary>
    public bool Knows(TopicId topic) => _tokens.ContainsKey(topic);

    /// <summary>Adds a topic: from now on the peer's messages about it are understood.</summary>
    public void Learn(TopicId topic) => TokenOf(topic);

    /// <summary>Removes a topic, as if this node had never carried it.</summary>
    public void Forget(TopicId topic)
    {
        if (_tokens.Remove(topic, out var token))
        {
            _topics.Remove(token);
        }
    }

    public TopicToken TokenOf(TopicId topic)
    {
        if (!_tokens.TryGetValue(topic, out var token))
        {
            token = TopicToken.Of(own, peer, topic);
            _tokens.Add(topic, token);
            _topics.Add(token, topic);
        }

        return token;
    }

    /// <summary>Returns a topic's token without learning the topic.</summary>
    internal TopicToken Peek(TopicId topic) =>
        _tokens.TryGetValue(topic, out var token) ? token : TopicToken.Of(own, peer, topic);

    public bool TryResolve(TopicToken token, out TopicId topic) =>
        _topics.TryGetValue(token, out topic);
}
