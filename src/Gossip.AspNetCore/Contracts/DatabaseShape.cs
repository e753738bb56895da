using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;

namespace Gossip.AspNetCore.Contracts;

/// <summary>The shared database that a viewer shows in place of a node.</summary>
internal sealed record DatabaseShape(string Name, string Network, string[] Notes, SeatShape[] Seats)
{
    public static DatabaseShape Of(DatabaseViewer viewer)
    {
        var list = viewer.Seats;
        return new(
            viewer.Name, viewer.Network, [.. viewer.Notes],
            [.. list.Seats.Select(seat => SeatShape.Of(seat, list))]);
    }
}

/// <summary>A seat, with the address of its instance if that listens.</summary>
internal sealed record SeatShape(
    long Id, string Application, string Did, string State, string? Address)
{
    public static SeatShape Of(Seat seat, SeatList list) => new(
        seat.Id, seat.Application, $"{seat.Did}",
        list.StateOf(seat) switch
        {
            SeatState.Held => "running",
            SeatState.Silent => "silent",
            SeatState.Frozen => "frozen",
            _ => "vacant",
        },
        seat.Listens && !list.IsUnoccupied(seat) ? seat.Address : null);
}
