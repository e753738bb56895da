using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Upkeep;

/// <summary>The periodic work for all connections, which therefore need no timers.</summary>
internal sealed class ConnectionUpkeep(
    ClientRegistry clients, SessionStore store, LiveReader live, PauseWatch pauses)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    public static readonly TimeSpan DetailsInterval = TimeSpan.FromSeconds(2);

    /// <summary>At most 2,000 records a second leave the disk to the messages.</summary>
    private const int SavesMax = 1000;

    public void CloseSilent()
    {
        foreach (var session in clients.ListSessions())
        {
            var limit = session.Terms.KeepAlive * 1.5;
            if (session.IsAccepted && limit > TimeSpan.Zero && session.Control.Silence > limit
                && session.Control.Reader != ConnectionControl.ReaderState.Full
                && !pauses.HidesInput)
            {
                session.Control.Refuse(Reason.KeepAliveTimeout, "It exceeded its keep-alive.");
            }
        }
    }

    public Task SaveProgressAsync(CancellationToken stop) =>
        SaveAsync(session => session.IsSaveDue, stop);

    /// <summary>Lets operators see the subscriptions and waiting messages at other nodes.</summary>
    public Task SaveDetailsAsync(CancellationToken stop) =>
        SaveAsync(session => session.IsAccepted && session.CheckForNewDetails(), stop);

    private async Task SaveAsync(Func<ActiveSession, bool> isDue, CancellationToken stop)
    {
        var records = clients.ListSessions().Where(isDue)
            .OrderBy(session => session.SavedAt).Take(SavesMax)
            .Select(session => session.NextRecordIfOpen(live.Place)).OfType<SessionRecord>()
            .ToList();
        foreach (var record in await store.SaveFittingAsync(records, stop).ConfigureAwait(false))
        {
            if (clients.Find(record.Client)?.Session is { } session
                && session.Record.IsOfSameConnection(record))
            {
                session.Control.Refuse(
                    Reason.QuotaExceeded, "Its session record exceeds sizes.payload-bytes-max.");
            }
        }
    }
}
