using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Delivery;

/// <summary>
/// Follows the topic, and offers each message to the sessions whose filters match. It never waits
/// for a client. Thread-safe.
/// </summary>
internal sealed class LiveReader(
    ListenerContext context, MessageStore messages, ClientRegistry clients, TopicPlace start)
{
    /// <summary>Senders wake after so many messages at the latest, and write them together.
    /// </summary>
    public const int BatchMax = 128;

    private readonly Lock _gate = new();
    private readonly FilterTree<ActiveSession> _tree = new();
    private readonly List<ActiveSession> _matches = [];
    private readonly List<ActiveSession> _toWake = [];
    private volatile TopicPlace _place = start;

    /// <summary>All messages before this place have been offered.</summary>
    public TopicPlace Place => _place;

    public int Subscriptions => _tree.Count;

    public void Attach(ActiveSession session) => Change(session, () =>
    {
        session.AttachedAt = messages.Late.Now;
        session.State.Follow(_place);
        foreach (var filter in session.State.Subscriptions.UnsharedFilters)
        {
            _tree.Add(filter, session);
        }
    });

    /// <summary>Closes a session, so that its cursor no longer moves with this reader.</summary>
    public UnfinishedExchanges Detach(ActiveSession session)
    {
        UnfinishedExchanges? unfinished = null;
        Change(session, () =>
        {
            unfinished = session.State.Close(_place);
            foreach (var filter in session.State.Subscriptions.UnsharedFilters)
            {
                _tree.Remove(filter, session);
            }
        });
        return unfinished!;
    }

    public void Subscribe(
        ActiveSession session, ClientSubscription subscription, bool wantsRetained) =>
        Change(session, () =>
        {
            session.State.Subscribe(subscription, wantsRetained);
            if (!subscription.IsShared)
            {
                _tree.Add(subscription.Filter, session);
            }
        });

    public void Unsubscribe(ActiveSession session, string filter) => Change(session, () =>
    {
        session.State.Unsubscribe(filter);
        _tree.Remove(filter, session);
    });

    /// <summary>Returns the sessions once for each of their filters that matches a name.</summary>
    public List<ActiveSession> FindSubscribers(string name)
    {
        List<ActiveSession> found = [];
        using var all = _gate.EnterScope();
        _tree.Match(name, found);
        return found;
    }

    /// <inheritdoc cref="SessionFeed.BeginPass"/>
    public (TopicPlace Start, TopicPlace End)? BeginPass(ActiveSession session, object pass)
    {
        (TopicPlace, TopicPlace)? gap = null;
        Change(
            session,
            () => gap = session.State.IsClosed ? null : session.State.Feed.BeginPass(pass, _place));
        return gap;
    }

    /// <summary>Offers a message of the memory topic, and lists the sessions that must wake.
    /// </summary>
    public void OfferFromMemory(PlacedMessage message, List<ActiveSession> toWake)
    {
        using var all = _gate.EnterScope();
        _tree.Match(message.Content.Name, _matches);
        foreach (var session in _matches)
        {
            // Nothing with QoS 0 waits for a client, which may have got it at another node.
            if (message.Lateness?.Includes(session.AttachedAt) != true)
            {
                using var one = session.Gate.EnterScope();
                NoteOutcome(session.State.OfferFromMemory(message), session, toWake);
            }
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        await messages.ThrowIfLeftAsync(stop).ConfigureAwait(false);
        var reader = messages.ReadAsync(_place, stopAtEnd: false, stop).GetAsyncEnumerator(stop);
        await using var _ = reader.ConfigureAwait(false);
        for (var count = 0L; ; count++)
        {
            var next = reader.MoveNextAsync();
            if (!next.IsCompleted || count % BatchMax == 0)
            {
                _toWake.ForEach(session => session.Wake());
                _toWake.Clear();
            }

            if (!await next.ConfigureAwait(false))
            {
                // The node has stopped, so its clients must move to another one.
                await clients.CloseAllAsync().ConfigureAwait(false);
                return;
            }

            var after = new TopicPlace(reader.Current);
            ReportMissed(reader.Current.MissedEntries);
            if (after.IsAfter(_place))
            {
                var message =
                    await messages.PlaceLiveAsync(_place, after, stop).ConfigureAwait(false);
                Advance(message, after);
            }
        }
    }

    /// <summary>Changes a session between two messages.</summary>
    private void Change(ActiveSession session, Action change)
    {
        using var all = _gate.EnterScope();
        using var one = session.Gate.EnterScope();
        change();
    }

    private void Advance(PlacedMessage? message, TopicPlace after)
    {
        lock (_gate)
        {
            if (message is not null)
            {
                CloseIfDeclaredDead(message.Content);
                _tree.Match(message.Content.Name, _matches);
                foreach (var session in _matches)
                {
                    Offer(session, message);
                }
            }

            _place = after;
        }
    }

    private void Offer(ActiveSession session, PlacedMessage message)
    {
        using var scope = session.Gate.EnterScope();
        NoteOutcome(session.State.Feed.OfferLive(message), session, _toWake);
    }

    private void NoteOutcome(
        SessionFeed.Outcome outcome, ActiveSession session, List<ActiveSession> toWake)
    {
        switch (outcome)
        {
            case SessionFeed.Outcome.Ready:
                toWake.Add(session);
                break;
            case SessionFeed.Outcome.Overflow:
                context.Reports.Overflows.Add(1);
                break;
        }
    }

    private void ReportMissed(long entries)
    {
        foreach (var session in entries > 0 ? clients.ListSessions() : [])
        {
            session.ReportMissed(session.State.Subscriptions.WantsStored ? entries : 0);
        }
    }

    private void CloseIfDeclaredDead(Publication message)
    {
        if (message.Headers.ContainsKey(MqttHeaders.Will)
            && MqttHeaders.PublisherIn(message.Headers) is { } client
            && clients.Find(client)?.Session is { } session
            && WillRules.Contradicts(message, session.Record.Connection))
        {
            session.Control.CloseAfterFalseWill();
        }
    }
}
