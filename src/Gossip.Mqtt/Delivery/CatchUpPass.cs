using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>Reads a part of the topic once, for all sessions that lack messages in it.</summary>
internal sealed class CatchUpPass(MessageStore messages, LiveReader live)
{
    /// <summary>A client that leaves during a pass loses at most this much of its work.</summary>
    private const int MessagesPerCredit = 1000;

    private readonly Dictionary<ActiveSession, TopicPlace> _starts = [];
    private readonly FilterTree<ActiveSession> _tree = new();
    private readonly List<ActiveSession> _matches = [];
    private TopicPlace _end = TopicPlace.Beginning;
    private TopicPlace _reached = TopicPlace.Beginning;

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
            _end = TopicPlace.Later(_end, end);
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
        var start = _starts.Values.Aggregate(TopicPlace.Earlier);
        var count = 0;
        await foreach (var (reached, message, missed) in
            PassReader.ReadAsync(messages, start, _end, stop).ConfigureAwait(false))
        {
            ReportMissed(missed, reached);
            if (message is { Content.Qos: > 0 })
            {
                Offer(message);
            }

            _reached = reached;
            if (++count % MessagesPerCredit == 0)
            {
                CreditProgress();
            }

            if (_starts.Count == 0)
            {
                return;
            }
        }
    }

    private void CreditProgress()
    {
        foreach (var session in _starts.Keys)
        {
            using var scope = session.Gate.EnterScope();
            if (!session.State.Feed.AdvancePass(this, _reached))
            {
                _starts.Remove(session);
            }
        }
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

    private void ReportMissed(long entries, TopicPlace after)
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
