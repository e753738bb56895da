using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>What consumer groups know about one seat of the node's shared database.</summary>
/// <param name="Node">The key of the seat.</param>
/// <param name="Application">The application to which it belongs.</param>
/// <param name="HasOwnTables">Whether it stores its groups apart, as in release 0.6.0.</param>
internal sealed record GroupSeat(Did Node, string Application, bool HasOwnTables = false);

/// <summary>All seats of that database, including the node's own.</summary>
internal sealed record GroupSeats(ImmutableArray<GroupSeat> All)
{
    public GroupSeat? Find(Did node) => All.FirstOrDefault(seat => seat.Node == node);
}
