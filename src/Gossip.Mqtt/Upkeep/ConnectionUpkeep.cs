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

    /// <summary>An earlier retry would find no session due, and look like a recovery.</summary>
    public static readonly TimeSpan RetryDelay = ActiveSession.BusySaveInterval + Interval;

    public static readonly TimeSpan DetailsInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The most records in one round, which leaves the disk to the messages. That is 2,000 a second
    /// for progress, and 500 for details.
    /// </summary>
    private const int SavesMax = 1000;

    /// <summary>A round of details ends with the record that reaches this many bytes.</summary>
    private const int DetailsBytesMax = 256 * 1024;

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
        SaveAsync([.. FindDue(session => session.IsSaveDue)], stop);

    /// <summary>Lets operators see the subscriptions and waiting messages at other nodes.</summary>
    public Task SaveDetailsAsync(CancellationToken stop)
    {
        List<ActiveSession> chosen = [];
        var room = DetailsBytesMax;
        var outdated = FindDue(session => session.IsAccepted && session.CheckForNewDetails());
        foreach (var session in outdated.TakeWhile(_ => room > 0))
        {
            var (bytes, fits) = store.Measure(session.PeekRecord(live.Place));
            room -= bytes;
            if (fits)
            {
                chosen.Add(session);
            }
            else
            {
                // The record would be stored without its details.
                session.NoteDetailsReported();
            }
        }

        return SaveAsync(chosen, stop);
    }

    private IEnumerable<ActiveSession> FindDue(Func<ActiveSession, bool> isDue) =>
        clients.ListSessions().Where(isDue).OrderBy(session => session.SavedAt).Take(SavesMax);

    private async Task SaveAsync(List<ActiveSession> sessions, CancellationToken stop)
    {
        var records = sessions
            .Select(session => session.NextRecordIfOpen(live.Place)).OfType<SessionRecord>()
            .ToList();
        List<SessionRecord> tooLarge;
        try
        {
            tooLarge = await store.SaveFittingAsync(records, stop).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The sessions already count these records as saved.
            sessions.ForEach(session => session.RequestSave());
            throw;
        }

        foreach (var record in tooLarge)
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
