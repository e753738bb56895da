using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>Reads a part of the topic once, for all sessions that lack messages in it.</summary>
internal sealed class CatchUpPass(MessageStore messages, LiveReader live)
{
    /// <summary>A pass ends after about a second, so that other clients get their turn.</summary>
    private const int MessagesMax = 100_000;

    private readonly Dictionary<ActiveSession, Bookmark> _starts = [];
    private readonly FilterTree<ActiveSession> _tree = new();
    private readonly List<ActiveSession> _matches = [];
    private Bookmark _end = Bookmark.Beginning;
    private Bookmark _reached = Bookmark.Beginning;

    public async Task RunAsync(List<ActiveSession> sessions, CancellationToken stop)
    {
        try
        {
            sessions.ForEach(Add);
            if (_starts.Count > 0)
            {
                await ReadAsync(stop).ConfigureAwait(false);
            }
        }
        finally
        {
            sessions.ForEach(End);
        }
    }

    private void Add(ActiveSession session)
    {
        if (live.BeginPass(session, this) is var (start, end))
        {
            _starts[session] = start;
            _end = Bookmark.Later(_end, end);
            foreach (var filter in session.State.Subscriptions.UnsharedFilters)
            {
                _tree.Add(filter, session);
            }
        }
    }

    private void End(ActiveSession session)
    {
        lock (session.Gate)
        {
            session.State.Feed.EndPass(this, _reached);
        }

        session.Wake();
    }

    private async Task ReadAsync(CancellationToken stop)
    {
        var start = _starts.Values.Aggregate(Bookmark.Earlier);
        _reached = await messages.ForAnySessionAsync(start, stop).ConfigureAwait(false);
        var readable = await messages.ResolveAsync(StartAt.Now, stop).ConfigureAwait(false);
        var count = 0;
        await foreach (var message in
            messages.ReadAsync(_reached, stopAtEnd: true, stop).ConfigureAwait(false))
        {
            var after = new Bookmark(message);
            ReportMissed(message.MissedEntries, after);
            if (await messages.PlaceAsync(_reached, after, stop).ConfigureAwait(false)
                is { Content.Qos: > 0 } placed)
            {
                Offer(placed);
            }

            _reached = after;
            if (!_end.IsAfter(after) || _starts.Count == 0 || ++count == MessagesMax)
            {
                return;
            }
        }

        // The remaining messages have expired or were deleted, unless the live reader got them from
        // the store just before the node reported them. In that case, the next pass reads them.
        _reached = _end.IsAfter(readable.Position) ? _reached : _end;
    }

    private void Offer(PlacedMessage message)
    {
        _tree.Match(message.Content.Name, _matches);
        foreach (var session in _matches)
        {
            SessionFeed.Outcome outcome;
            lock (session.Gate)
            {
                outcome = session.State.Feed.OfferStored(this, message);
            }

            if (outcome == SessionFeed.Outcome.Ready)
            {
                session.Wake();
            }
            else if (outcome == SessionFeed.Outcome.Overflow)
            {
                _starts.Remove(session);
            }
        }
    }

    private void ReportMissed(long entries, Bookmark after)
    {
        if (entries == 0)
        {
            return;
        }

        // For a stored cursor, the exact number was reported when the session resumed.
        foreach (var (session, start) in _starts)
        {
            session.ReportMissed(start.Stored is null && after.IsAfter(start) ? entries : 0);
        }
    }
}
