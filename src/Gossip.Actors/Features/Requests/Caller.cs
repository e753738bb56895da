using System.Collections.Concurrent;

namespace Gossip.Actors.Features.Requests;

/// <summary>
/// Sends this node's requests in one topic. Each goes to one responder, and to another only when
/// the first has said that it will never start it. Thread-safe.
/// </summary>
internal sealed class Caller(RequestParts parts, RequestChannel channel)
{
    /// <summary>The most of its time that a call spends to avoid a responder that is full
    /// or on standby.</summary>
    private const double PatienceShare = 0.25;

    /// <summary>A timer can fire a little early.</summary>
    private static readonly TimeSpan TimerMargin = TimeSpan.FromMilliseconds(1);

    private readonly ulong _number = RandomSource.NextNumber();
    private readonly ResponderDirectory _responders =
        new(parts.Access.IsConnected, channel.IsOnStandby);

    private readonly ConcurrentDictionary<long, Call> _calls = new();
    private readonly Pulse _changes = new();
    private long _lastCall;
    private long _losses;
    private volatile bool _hasEnded;

    private TimeSpan Now => parts.Context.Now.Elapsed;

    /// <summary>Returns the reply, or throws the error that was sent in its place.</summary>
    /// <param name="request">The serialized request.</param>
    /// <param name="options">Its options.</param>
    /// <param name="deadline">When the call times out, in this node's elapsed time.</param>
    /// <param name="stop">The application's token.</param>
    public async Task<ChannelMessage> RequestAsync(
        Payload request, GossipRequestOptions options, TimeSpan deadline, CancellationToken stop)
    {
        var kind = RequestKind.OfRequest(request);
        while (true)
        {
            var choice = await FindResponderAsync(kind, options.ResponderWait, deadline, stop)
                .ConfigureAwait(false);
            var responder = choice.Responder!;
            try
            {
                await ProbeIfNeededAsync(kind, choice, stop).ConfigureAwait(false);
                if (await ExchangeAsync(request, choice, deadline, stop).ConfigureAwait(false)
                    is { } answer)
                {
                    return answer;
                }

                _responders.Remove(kind, responder.Id);
            }
            catch (GossipException e) when (e.Code == GossipErrorCodes.RequestTimeout)
            {
                _responders.Suspend(kind, responder);
                throw;
            }
            finally
            {
                _responders.Release(responder);
                if (_responders.EndSearch(kind))
                {
                    _changes.Beat();
                }
            }
        }
    }

    /// <summary>Takes a responder's message. One for no waiting call is late, and is dropped.
    /// </summary>
    public void Receive(ChannelMessage message)
    {
        var envelope = message.Envelope;
        var sender = new ResponderId(message.Author, envelope.From);
        switch (envelope.Kind)
        {
            case EnvelopeKind.Gone:
                _responders.Remove(sender);
                DeclineCallsTo(sender, message.Route);
                break;
            case EnvelopeKind.Offer when envelope.To == _number:
                var now = Now;
                var probedAt = new TimeSpan(Math.Min(envelope.Call, now.Ticks));
                _responders.AddOffer(
                    RequestKind.OfProbe(message.Content), sender, probedAt,
                    new(envelope.Clocks, now), message.Route, Capacity.Of(message.Content));
                _changes.Beat();
                break;
            case EnvelopeKind.Pass when envelope.To == _number:
                var pass = message.Content;
                _responders.AddPass(RequestKind.OfProbe(pass), sender, Obstacle.Of(pass), Now);
                break;
            case EnvelopeKind.Notice:
                NoteObstacle(sender, Obstacle.Of(message.Content));
                break;
            case EnvelopeKind.Reply or EnvelopeKind.Error or EnvelopeKind.Failure
                or EnvelopeKind.Decline when envelope.To == _number
                && _calls.GetValueOrDefault(envelope.Call) is { } call && call.Responder == sender:
                call.Answer.TrySetResult(envelope.Kind == EnvelopeKind.Decline ? null : message);
                break;
        }
    }

    /// <summary>Whether a request is this caller's, and has found no other responder.</summary>
    public bool IsLastResort(ChannelMessage request) =>
        request.Author == parts.Context.Self.Did && request.Envelope.From == _number
        && _calls.GetValueOrDefault(request.Envelope.Call) is { IsLastResort: true };

    /// <summary>Notes that messages were lost, which may include replies to open calls.</summary>
    public void NoteLoss() => Interlocked.Increment(ref _losses);

    /// <summary>Ends all calls, because the channel is no longer read.</summary>
    public void FailAll()
    {
        _hasEnded = true;
        _changes.Beat();
        foreach (var (_, call) in _calls)
        {
            call.Answer.TrySetResult(null);
        }
    }

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

    private void NoteObstacle(ResponderId responder, string? obstacle)
    {
        foreach (var call in _calls.Values.Where(call => call.Responder == responder))
        {
            call.Obstacle = obstacle;
        }
    }

    private void ThrowIfEnded()
    {
        if (_hasEnded)
        {
            throw channel.IsClosed ? CallErrors.TopicLeft : CallErrors.Stopped;
        }
    }

    /// <summary>A reply may still be on its way on another route, so those calls wait.</summary>
    private void DeclineCallsTo(ResponderId responder, IDirectRoute? route)
    {
        foreach (var (_, call) in _calls)
        {
            // After a loss, the lack of a reply does not prove that the request was not started.
            if (call.Responder == responder && call.Route == route
                && call.LossesBefore == Volatile.Read(ref _losses))
            {
                call.Answer.TrySetResult(null);
            }
        }
    }

    private async ValueTask<ResponderDirectory.Choice> FindResponderAsync(
        RequestKind kind, TimeSpan wait, TimeSpan deadline, CancellationToken stop)
    {
        var began = Now;
        var givesUpAt = began + wait;
        var mayWait = true;
        while (true)
        {
            var changed = _changes.Next;
            ThrowIfEnded();
            parts.Access.ThrowIfSiteWasRemoved(channel.Topic);
            var now = Now;
            var choice = _responders.Choose(kind, began, now, mayWait);
            if (choice.Responder is not null)
            {
                return choice;
            }

            if (choice.AwaitsOffers)
            {
                var left = began + FindPatience(deadline - began) - now;
                mayWait = left > TimeSpan.Zero;
                await ProbeIfNeededAsync(kind, choice, stop).ConfigureAwait(false);
                await PauseAsync(changed, left, stop).ConfigureAwait(false);
                continue;
            }

            givesUpAt = parts.Access.IsConnecting ? now + wait : givesUpAt;
            var end = choice.ExpectsOffer || givesUpAt > deadline ? deadline : givesUpAt;
            var patience = Min(end - began, FindPatience(deadline - began));
            if (_responders.ChooseLastResort(kind, began, now, patience) is { } lastResort)
            {
                return lastResort with { NeedsProbe = choice.NeedsProbe };
            }

            // The directory counts the probe as sent, so the next calls rely on it.
            await ProbeIfNeededAsync(kind, choice, stop).ConfigureAwait(false);
            if (now >= end)
            {
                var isSlow = _responders.RemoveSilent(kind, began, now) && now >= deadline;
                throw ExplainFailedSearch(kind, isSlow, isCutShort: deadline - began < wait);
            }

            var next = now < began + patience ? began + patience : end;
            await PauseAsync(changed, next - now, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Waits for a change, but not beyond a limit or the next probe.</summary>
    private async Task PauseAsync(Task changed, TimeSpan limit, CancellationToken stop)
    {
        if (limit >= TimeSpan.Zero)
        {
            var pause = Min(limit, ResponderDirectory.SearchInterval) + TimerMargin;
            await changed.WaitAsync(pause, parts.Context.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        stop.ThrowIfCancellationRequested();
    }

    /// <summary>Returns how long a call may look for a better responder than it has.</summary>
    private TimeSpan FindPatience(TimeSpan timeout)
    {
        // The call may come from a handler, which must finish before its host stops.
        var available = Min(timeout, channel.DrainTime ?? timeout);
        return parts.Access.IsAloneIn(channel.Topic) ? TimeSpan.Zero : available * PatienceShare;
    }

    private GossipException ExplainFailedSearch(RequestKind kind, bool isSlow, bool isCutShort)
    {
        var topic = channel.Topic;
        var obstacle = _responders.FindObstacle(kind, Now);
        if (obstacle == Obstacle.Overdue)
        {
            return new(
                GossipErrorCodes.ResponderBusy,
                $"All handlers of the responder of topic '{topic.Name}' are still running requests "
                + "that have timed out, so this one was not started. Raise the timeout, or make "
                + "the handlers observe their cancellation token.");
        }

        if (isSlow)
        {
            return new(
                GossipErrorCodes.RequestTimeout,
                $"The responder of topic '{topic.Name}' is slow or unreachable. It has not offered "
                + "to take the request within the timeout, so the request was not started.");
        }

        var advice = obstacle == Obstacle.Standby
            ? "There is a responder, but its application is starting or stopping. To wait for it, "
                + "raise ResponderWait."
            : null;
        var missing = parts.Access.ExplainMissingResponder(topic, kind, advice);
        return isCutShort && missing.Code == GossipErrorCodes.NoResponder
            ? new(missing.Code, $"{missing.Message} The timeout has ended the search early.")
            : missing;
    }

    private Task ProbeIfNeededAsync(
        RequestKind kind, ResponderDirectory.Choice choice, CancellationToken stop) =>
        choice.NeedsProbe
            ? channel.SendProbeAsync(
                new(EnvelopeKind.Probe, _number, 0, Now.Ticks), kind.ToProbe(), stop)
            : Task.CompletedTask;

    /// <summary>Returns null if the responder has declined the request.</summary>
    private async Task<ChannelMessage?> ExchangeAsync(
        Payload request, ResponderDirectory.Choice choice, TimeSpan deadline,
        CancellationToken stop)
    {
        var responder = choice.Responder!.Id;
        var number = Interlocked.Increment(ref _lastCall);
        var call = _calls[number] =
            new(responder, choice.Via, Volatile.Read(ref _losses), choice.IsLastResort);
        try
        {
            // Either event may have come too early to find this call.
            ThrowIfEnded();
            if (choice.Responder.IsRemoved)
            {
                return null;
            }

            var envelope = new Envelope(
                EnvelopeKind.Request, _number, responder.Number, number,
                choice.Offer.ToResponderTime(deadline));
            stop.ThrowIfCancellationRequested();
            await channel.SendAsync(call.Route, envelope, request, stop).ConfigureAwait(false);
            var answer = await WaitAsync(call, deadline, stop).ConfigureAwait(false);
            return answer is null or { Envelope.Kind: EnvelopeKind.Reply }
                ? answer
                : throw RequestErrors.Read(answer.Envelope.Kind, answer.Content);
        }
        catch (GossipException e) when (IsTimeout(e) && call.Obstacle == Obstacle.Nested)
        {
            throw new GossipException(
                e.Code,
                $"{e.Message} All its handlers were waiting for nested requests to the same "
                + $"responder. {RequestWarnings.NestedAdvice}");
        }
        catch (GossipException e) when (IsTimeout(e) && MayBeLost(call))
        {
            parts.Warnings.WarnOfLoss(channel.Topic.Name);
            throw new GossipException(
                e.Code,
                $"{e.Message} Meanwhile, the quota for messages in transit has deleted unread "
                + $"ones, probably this request or its reply. {RequestWarnings.LossAdvice}");
        }
        finally
        {
            _calls.TryRemove(number, out _);
        }

        static bool IsTimeout(GossipException e) =>
            e is { Code: GossipErrorCodes.RequestTimeout } and not ResponderException;
    }

    private bool MayBeLost(Call call) => !call.Answer.Task.IsCompleted
        && (call.Obstacle == Obstacle.Loss || call.LossesBefore != Volatile.Read(ref _losses));

    private async Task<ChannelMessage?> WaitAsync(
        Call call, TimeSpan deadline, CancellationToken stop)
    {
        // The request may be started until the deadline, so the call must not end before it.
        Task answered = call.Answer.Task;
        for (var left = deadline - Now; left > TimeSpan.Zero && !answered.IsCompleted;)
        {
            await answered.WaitAsync(left + TimerMargin, parts.Context.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
            left = deadline - Now;
        }

        return answered.IsCompleted
            ? await call.Answer.Task.ConfigureAwait(false)
            : throw new GossipException(
                GossipErrorCodes.RequestTimeout,
                $"The responder of topic '{channel.Topic.Name}' on node {call.Responder.Node} has "
                + "not replied in time. It may have started the request, but will not do so now.");
    }

    private sealed record Call(
        ResponderId Responder, IDirectRoute? Route, long LossesBefore, bool IsLastResort)
    {
        /// <summary>What the responder has named in its last notice during the call.</summary>
        public string? Obstacle { get; set; }

        /// <summary>Null if the request is declined, or the channel has ended.</summary>
        public TaskCompletionSource<ChannelMessage?> Answer { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
