using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>The list of peers that people see.</summary>
internal static class PeerList
{
    /// <summary>
    /// Adds cluster status and reputation to the peer book's peers. Others follow: peers and
    /// members that are gone and only dialled, so that they can be removed, then known identities.
    /// </summary>
    public static ImmutableArray<PeerView> Of(
        ImmutableArray<PeerView> dialled, ImmutableArray<PeerRecord> known,
        ImmutableArray<PartitionView> unreachable, Did self,
        ImmutableArray<ClusterMemberView> members,
        IReadOnlyDictionary<string, PeerReputation> reputations)
    {
        var book = dialled.AddRange(Spare(dialled, known, self));
        book = book.AddRange(unreachable
            .Where(lost => !book.Any(p => p.Did == lost.Did))
            .Select(lost => Away(lost.Did, lost.Address ?? "") with { LastSeen = lost.SilentSince })
            .ToArray());
        var addresses = book.Select(p => p.Address).ToHashSet(StringComparer.Ordinal);
        var met = book.Select(p => p.Did).OfType<string>().ToHashSet(StringComparer.Ordinal);
        return
        [
            .. book.Select(p => p with
            {
                Name = p.Name ?? unreachable.FirstOrDefault(lost => lost.Did == p.Did)?.Name,
                Member = members.FirstOrDefault(m => m.Address == p.Address),
                Reputation = reputations.GetValueOrDefault(p.Did ?? "", PeerReputation.Unknown),
            }),
            .. members.Where(m => m.GoneSince is not null && !addresses.Contains(m.Address))
                .Select(m => Away(null, m.Address) with { Member = m }),
            .. reputations.Where(r => !met.Contains(r.Key))
                .OrderBy(r => r.Key, StringComparer.Ordinal)
                .Select(r => Away(r.Key, "") with { Reputation = r.Value }),
        ];

        static PeerView Away(string? did, string address) =>
            new(did, address, "away", 0, 0, 0, null);
    }

    /// <summary>Peers whose address is known, and that are neither connected nor dialled.</summary>
    private static IEnumerable<PeerView> Spare(
        ImmutableArray<PeerView> dialled, ImmutableArray<PeerRecord> known, Did self)
    {
        var addresses = dialled.Select(p => p.Address).ToHashSet(StringComparer.Ordinal);
        var met = dialled.Select(p => p.Did).Append($"{self}").ToHashSet(StringComparer.Ordinal);
        return from record in known
               let did = $"{record.Did}"
               where !met.Contains(did) && !addresses.Contains(record.Address)
               select new PeerView(did, record.Address, "known", 0, 0, 0, null)
               {
                   Region = record.Region,
               };
    }
}
