using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>The keys of one invitation whose invited key was rotated.</summary>
/// <param name="All">The invited key and all its successors.</param>
/// <param name="Holders">Those that were not replaced; none if the rotations form a circle.</param>
/// <param name="Writes">Whether it is an invitation to write.</param>
/// <param name="IsRevoked">Whether the invitation was revoked.</param>
internal sealed record RotatedKeys(
    ImmutableArray<Did> All, ImmutableArray<Did> Holders, bool Writes, bool IsRevoked)
{
    public IEnumerable<Did> Replaced => All.Except(Holders);
}
