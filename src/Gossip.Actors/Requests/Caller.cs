using System.Collections.Concurrent;
using Gossip.Actors.Platform;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Requests;

/// <summary>
/// Sends this node's requests in one topic. Each goes to one responder, and to another only when
/// the first has said that it will never start it. Thread-safe.
/// </summary>
internal sealed class Caller(RequestParts parts, RequestChannel channel)
{
    private readonly ulong _number = RandomSource.NextNumber();
    private readonly ResponderDirectory _responders = new(parts.Access.IsConnected);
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
                DeclineCallsTo(sender);
                break;
            case EnvelopeKind.Offer when envelope.To == _number:
                var now = Now;
                var probedAt = new TimeSpan(Math.Min(envelope.Call, now.Ticks));
                _responders.AddOffer(
                    RequestKind.OfProbe(message.Content), sender, probedAt,
                    new(envelope.Clocks, now));
                _changes.Beat();
                break;
            case EnvelopeKind.Pass when envelope.To == _number:
                _responders.Remove(RequestKind.OfProbe(message.Content), sender);
                break;
            case EnvelopeKind.Reply or EnvelopeKind.Error or EnvelopeKind.Failure
                or EnvelopeKind.Decline when envelope.To == _number
                && _calls.GetValueOrDefault(envelope.Call) is { } call && call.Responder == sender:
                call.Answer.TrySetResult(envelope.Kind == EnvelopeKind.Decline ? null : message);
                break;
        }
    }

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

    private void ThrowIfEnded()
    {
        if (_hasEnded)
        {
            throw channel.IsClosed ? CallErrors.TopicLeft : CallErrors.Stopped;
        }
    }

    private void DeclineCallsTo(ResponderId responder)
    {
        foreach (var (_, call) in _calls)
        {
            // After a loss, the lack of a reply does not prove that the request was not started.
            if (call.Responder == responder && call.LossesBefore == Volatile.Read(ref _losses))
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
        while (true)
        {
            var changed = _changes.Next;
            ThrowIfEnded();
            parts.Access.ThrowIfSiteWasRemoved(channel.Topic);
            var now = Now;
            var choice = _responders.Choose(kind, began, now);
            if (choice.Responder is not null)
            {
                return choice;
            }

            givesUpAt = parts.Access.IsConnecting ? now + wait : givesUpAt;
            var end = choice.ExpectsOffer || givesUpAt > deadline ? deadline : givesUpAt;
            if (now >= end)
            {
                _responders.RemoveSilent(kind, began);
                throw parts.Access.ExplainMissingResponder(channel.Topic, kind);
            }

            await ProbeIfNeededAsync(kind, choice, stop).ConfigureAwait(false);
            var pause = TimeSpan.FromTicks(
                Math.Min((end - now).Ticks, ResponderDirectory.SearchInterval.Ticks));
            await changed.WaitAsync(pause, parts.Context.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
        }
    }

    private Task ProbeIfNeededAsync(
        RequestKind kind, ResponderDirectory.Choice choice, CancellationToken stop) =>
        choice.NeedsProbe
            ? channel.SendAsync(
                new(EnvelopeKind.Probe, _number, 0, Now.Ticks), kind.ToProbe(), stop)
            : Task.CompletedTask;

    /// <summary>Returns null if the responder has declined the request.</summary>
    private async Task<ChannelMessage?> ExchangeAsync(
        Payload request, ResponderDirectory.Choice choice, TimeSpan deadline,
        CancellationToken stop)
    {
        var responder = choice.Responder!.Id;
        var number = Interlocked.Increment(ref _lastCall);
        var call = _calls[number] = new(responder, Volatile.Read(ref _losses));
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
            await channel.SendAsync(envelope, request, stop).ConfigureAwait(false);
            var answer = await WaitAsync(call, deadline, stop).ConfigureAwait(false);
            return answer is null or { Envelope.Kind: EnvelopeKind.Reply }
                ? answer
                : throw RequestErrors.Read(answer.Envelope.Kind, answer.Content);
        }
        finally
        {
            _calls.TryRemove(number, out _);
        }
    }

    private async Task<ChannelMessage?> WaitAsync(
        Call call, TimeSpan deadline, CancellationToken stop)
    {
        // A timer can fire a little early, and the request may be started until the deadline.
        Task answered = call.Answer.Task;
        for (var left = deadline - Now; left > TimeSpan.Zero && !answered.IsCompleted;)
        {
            await answered.WaitAsync(left + TimeSpan.FromMilliseconds(1), parts.Context.Time, stop)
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

    private sealed record Call(ResponderId Responder, long LossesBefore)
    {
        /// <summary>Null if the request is declined, or the channel has ended.</summary>
        public TaskCompletionSource<ChannelMessage?> Answer { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
