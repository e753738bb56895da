using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>What a session does while the peer's window is closed.</summary>
internal sealed partial class SessionActor
{
    /// <summary>Performs <see cref="Effect.ExtendSendDeadlines"/>.</summary>
    public void ExtendSendDeadlines()
    {
        if (_link.ExtendWriteDeadline())
        {
            Timers.Cancel(nameof(Stalled));
        }
    }

    /// <summary>Bounds the time for which messages wait for the peer's window.</summary>
    private void LimitWait(TimeSpan now)
    {
        if (_link.DropOverdue(now) is > 0 and var dropped)
        {
            Node.Reports.CountDropped(_link, SendPriority.Own, dropped);
        }

        if (!Timers.IsTimerActive(nameof(Stalled)))
        {
            var stalled = new Stalled(now + _writeTimeout);
            Timers.StartSingleTimer(nameof(Stalled), stalled, _writeTimeout);
        }
    }

    /// <summary>Signals that messages waited too long for the peer's window.</summary>
    private sealed record Stalled(TimeSpan Due);
}
