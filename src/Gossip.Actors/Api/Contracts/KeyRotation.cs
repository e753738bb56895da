using System.Collections.Immutable;

namespace Gossip.Actors;

/// <summary>
/// Result of a key rotation: the node is <paramref name="New"/> from its next start on.
/// <paramref name="Peers"/> counts the connected peers. In a topic with an owner, one of them must
/// get the rotation from the old identity before the new one may read there.
/// </summary>
public sealed record KeyRotation(
    Did Old, Did New, ImmutableArray<TopicRotation> Topics, int Peers);

/// <summary>
/// Slots at which the old key's logs in a topic end; none where it could not write.
/// </summary>
public sealed record TopicRotation(TopicName Topic, ImmutableArray<Dot> Ends);
