using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>The connected peers of a topic whose copies do not count, by the reason.</summary>
/// <param name="Shorter">Those whose limits for the topic are shorter than this node's.</param>
/// <param name="WithoutDisk">Those that have no lasting disk, where one is required.</param>
internal sealed record UncountedPeers(ImmutableArray<Did> Shorter, ImmutableArray<Did> WithoutDisk)
{
    public static UncountedPeers None { get; } = new([], []);

    /// <summary>Whether there is no peer to count, because none has joined the topic.</summary>
    public bool HasNobodyJoined { get; init; }

    public bool HasSamePeers(UncountedPeers other) =>
        Shorter.SequenceEqual(other.Shorter) && WithoutDisk.SequenceEqual(other.WithoutDisk);
}
