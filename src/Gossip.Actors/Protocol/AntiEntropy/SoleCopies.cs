using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>The entries of a topic that this node holds, and that some peers have not claimed.
/// </summary>
/// <param name="Slots">The slots of each log that has any.</param>
/// <param name="Peers">Those of the peers that replicate the topic.</param>
internal sealed record SoleCopies(
    ImmutableDictionary<LogId, IntervalSet> Slots, ImmutableArray<Did> Peers)
{
    public UncountedPeers Uncounted { get; init; } = UncountedPeers.None;

    public long Entries => Slots.Values.Sum(slots => slots.Slots);

    /// <summary>
    /// Only claims count, because an author may have lost its store. A peer does not need the slots
    /// below its floor, and nobody needs those after the end of a closed log.
    /// </summary>
    public static SoleCopies Of(TopicVersions? topic, Signal.FindSoleCopies asked)
    {
        if (topic is null)
        {
            return new([], []);
        }

        var peers = topic.Peers.Values.Where(peer => Counts(peer, asked)).ToArray();
        var found = ImmutableDictionary.CreateBuilder<LogId, IntervalSet>();
        foreach (var (log, digest) in topic.Rows)
        {
            var slots = digest.Holdings.Held.Within(1, digest.End - 1);
            if (asked.Among is { } among)
            {
                slots = slots.Intersect(among.GetValueOrDefault(log, IntervalSet.Empty));
            }

            if (asked.Service is { } service && topic.Services is { } former)
            {
                slots = slots.Except(former.ClaimOf(service, log));
            }

            for (var i = 0; i < peers.Length && !slots.IsEmpty; i++)
            {
                slots = slots.Except(peers[i].ClaimOf(log).Covered);
            }

            if (!slots.IsEmpty)
            {
                found.Add(log, slots);
            }
        }

        return new(found.ToImmutable(), [.. peers.Select(peer => peer.Did).Distinct()])
        {
            Uncounted = topic.Uncounted,
        };
    }

    private static bool Counts(PeerVersions peer, Signal.FindSoleCopies asked) =>
        asked.Service is not null
            ? peer.Service == asked.Service
            : asked.Peers.Contains(peer.Did) && (asked.CountsEveryPeer
                || (asked.CountsPeersWithoutDisk ? !peer.KeepsLess : peer.CountsAsCopy));
}
