using Gossip.Actors.Features.SharedDatabase.Rules;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>Tells the operator why a start takes half a minute.</summary>
internal sealed class SilentSeatNotice(ILogger logger)
{
    private bool _isLogged;

    public void LogOnce(SeatList list)
    {
        var silent = list.Seats.FirstOrDefault(seat => list.StateOf(seat) == SeatState.Silent);
        if (silent is not null && !_isLogged)
        {
            _isLogged = true;
            logger.WaitingForSeat(silent.Id, SeatList.SilenceWaitMax.TotalSeconds);
        }
    }
}
