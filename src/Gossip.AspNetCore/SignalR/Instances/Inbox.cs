using Gossip.Actors;
using Gossip.AspNetCore.SignalR.Messages;
using Gossip.AspNetCore.SignalR.Reports;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>
/// Passes on each message of the other instances once, in its sender's order and with its age, and
/// detects lost messages and lost senders. Thread-safe.
/// </summary>
/// <remarks>
/// A topic also delivers old messages, after a start and after a partition. The messages of a
/// sender that is new or seems late are therefore held until it has answered a probe, which shows
/// how its clock relates to ours. Losses are found by the senders' own counts, because
/// <see cref="Message{T}.MissedEntries"/> is also set if only heartbeats, or nothing, were lost.
/// </remarks>
internal sealed class Inbox(
    InstanceContext context, BackplaneOutbox outbox, Roster roster, IInboxHandler handler)
{
    /// <summary>On a link that is always slow, further probes would not improve the bound.
    /// </summary>
    private const int SlowAnswersMax = 3;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Sender> _senders = [];
    private bool _hasReportedMalformed;
    private long _neededFromTicks;

    /// <summary>It takes no lock, because the topic's actor calls it.</summary>
    public void IgnoreLossesBefore(TimeSpan time) =>
        Volatile.Write(ref _neededFromTicks, time.Ticks);

    public void Receive(string author, byte[] encoded)
    {
        using var scope = _gate.EnterScope();
        if (MessageFormat.TryDecode(encoded) is not var (envelope, message))
        {
            ReportMalformed(author);
            return;
        }

        if (envelope.Run == context.Run)
        {
            return;
        }

        if (!_senders.TryGetValue(envelope.Run, out var sender))
        {
            sender = _senders[envelope.Run] = new(envelope.Run, author);
            roster.Update(_senders.Values);
        }

        NoteArrival(sender, envelope);
        switch (message)
        {
            case Probe probe when probe.Run == context.Run:
                outbox.PostUncounted(new ProbeAnswer(sender.Run, envelope.Time));
                break;
            case ProbeAnswer answer when answer.Run == context.Run:
                AcceptAnswer(sender, envelope.Time, answer.ProbedAt);
                break;
            case Part part:
                if (sender.Parts.Add(envelope, part) is { } whole)
                {
                    Receive(author, whole);
                }

                break;
            case not (Probe or ProbeAnswer):
                HandleOrHold(sender, envelope, message, encoded.Length);
                break;
        }
    }

    /// <summary>Ends the waits that have lasted too long.</summary>
    public void Review()
    {
        using var scope = _gate.EnterScope();
        foreach (var sender in _senders.Values.ToArray())
        {
            ReviewHeld(sender);
            var silence = context.Now - sender.HeardAt;
            if (silence > context.Timeout && sender.State == SenderState.Running)
            {
                context.Logger.InstanceLost(sender.Node, context.Timeout.TotalSeconds);
                SetState(sender, SenderState.Lost);
            }
            else if (silence - Roster.Memory > context.Timeout)
            {
                _senders.Remove(sender.Run);
                roster.Update(_senders.Values);
            }
        }
    }

    private void NoteArrival(Sender sender, SenderEnvelope envelope)
    {
        sender.HeardAt = context.Now;
        sender.Clock.NoteArrival(envelope.Time, sender.HeardAt);
        if (sender.State == SenderState.Lost)
        {
            context.Logger.InstanceReturned(sender.Node);
            SetState(sender, SenderState.Running);
        }
    }

    private void AcceptAnswer(Sender sender, TimeSpan reading, TimeSpan probedAt)
    {
        if (sender.Held is not { } held || probedAt < held.ProbedFrom)
        {
            return;
        }

        sender.Clock.NoteAnswer(reading, probedAt, context.Now);
        if (sender.State == SenderState.Unconfirmed)
        {
            EndRunsOf(sender.Node);
            SetState(sender, SenderState.Running);
        }

        if (SenderClock.IsSlow(context.Now - probedAt) && ++held.SlowAnswers < SlowAnswersMax)
        {
            held.ProbedFrom = context.Now;
            outbox.PostUncounted(new Probe(sender.Run));
        }
        else
        {
            Release(sender);
        }
    }

    private void EndRunsOf(string node)
    {
        foreach (var earlier in _senders.Values.Where(s => s.Node == node
            && s.State is SenderState.Running or SenderState.Lost))
        {
            SetState(earlier, SenderState.Ended);
        }
    }

    private void HandleOrHold(
        Sender sender, SenderEnvelope envelope, BackplaneMessage message, int bytes)
    {
        var now = context.Now;
        if (sender is { Held: null, Clock.IsKnown: true }
            && sender.Clock.SentBy(envelope.Time) >= now)
        {
            Handle(sender, envelope, message);
            return;
        }

        if (sender.Held is null)
        {
            sender.Held = new(now);
            outbox.PostUncounted(new Probe(sender.Run));
        }

        sender.Held.Messages.Add((envelope, message));
        sender.Held.Bytes += bytes;
        if (message is Goodbye)
        {
            sender.HasSaidGoodbye = true;
            roster.Update(_senders.Values);
        }

        // An instance still answers probes after its goodbye, for as long as its host is stopping.
        if (sender.Held.Bytes > context.TopicBytesMax
            || (message is Goodbye && sender.Clock.IsKnown))
        {
            Release(sender);
        }
    }

    private void ReviewHeld(Sender sender)
    {
        if (sender.Held is not { } held)
        {
            return;
        }

        // Giving up on a known sender costs nothing unless its clock has stood still.
        var patience = sender.Clock.IsKnown ? context.AnswerTime : context.Timeout;
        if (context.Now - held.Since > patience)
        {
            Release(sender);
        }
        else
        {
            outbox.PostUncounted(new Probe(sender.Run));
        }
    }

    /// <summary>
    /// Messages of unknown age are dropped. If their sender still runs, its next message reveals
    /// them as lost.
    /// </summary>
    private void Release(Sender sender)
    {
        var messages = sender.Held!.Messages;
        sender.Held = null;
        if (sender.Clock.IsKnown)
        {
            messages.ForEach(held => Handle(sender, held.Envelope, held.Message));
        }
        else if (messages.Count(held => held.Message is Delivery) is > 0 and var dropped)
        {
            context.Logger.OldMessagesDropped(dropped, sender.Node);
        }
    }

    private void Handle(Sender sender, SenderEnvelope envelope, BackplaneMessage message)
    {
        var lost = envelope.Count - sender.Count;
        if (lost < 0)
        {
            return;
        }

        sender.Count = envelope.Count + (envelope.IsCounted ? 1 : 0);

        // An instance does not get the messages from before its start, which no client has missed.
        var neededFrom = TimeSpan.FromTicks(Volatile.Read(ref _neededFromTicks));
        if (lost > 0 && sender.Clock.SentAfter(envelope.PreviousTime) > neededFrom)
        {
            handler.HandleLoss(sender, lost, sender.Clock.SentBy(envelope.PreviousTime));
        }

        if (message is Goodbye && sender.State != SenderState.Ended)
        {
            SetState(sender, SenderState.Ended);
            return;
        }

        // A later time would keep the next messages from a group that this one adds a client to.
        var (sentBy, now) = (sender.Clock.SentBy(envelope.Time), context.Now);
        handler.Handle(sender, message, sentBy < now ? sentBy : now);
    }

    private void SetState(Sender sender, SenderState state)
    {
        sender.State = state;
        roster.Update(_senders.Values);
        if (state != SenderState.Running)
        {
            handler.HandleAbsence(sender);
        }
    }

    private void ReportMalformed(string author)
    {
        if (!_hasReportedMalformed)
        {
            _hasReportedMalformed = true;
            context.Logger.MessageMalformed(author, context.Topic);
        }
    }
}
