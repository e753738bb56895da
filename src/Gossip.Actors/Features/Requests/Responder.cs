using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Requests;

/// <summary>
/// One responder of this node, for a topic or for all topics of a pattern. It answers probes, and
/// runs its handler for the requests that are addressed to it. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // Sources without a timer or a wait handle hold no resources.
internal sealed partial class Responder(
#pragma warning restore CA1001
    RequestParts parts, string name, RequestHandler handler, ResponderOptions options)
{
    private static readonly RequestAnswer Busy = RequestAnswer.Failure(
        GossipErrorCodes.ResponderBusy,
        "The responder has too many waiting requests, so this one was not started. Try again "
        + "later, or raise the responder's MaxConcurrency.");

    private static readonly RequestAnswer Expired = RequestAnswer.Failure(
        GossipErrorCodes.RequestTimeout,
        "The request has timed out before the responder could start it.");

    private static readonly RequestAnswer Abandoned = RequestAnswer.Failure(
        GossipErrorCodes.ResponderStopped,
        "The responder has started the request, but was stopped before it had finished.");

    private readonly RequestQueue _queue = new();
    private readonly ConcurrentDictionary<RequestChannel, Presence> _channels = new();
    private readonly ConcurrentDictionary<ChannelMessage, RunningRequest> _running = new();
    private readonly CancellationTokenSource _aborted = new();
    private volatile bool _isStopping;
    private volatile bool _hasLostAnswer;
    private volatile bool _makesNestedCalls;

    /// <inheritdoc cref="ResponderOptions.IsOnStandby"/>
    public bool IsOnStandby => options.IsOnStandby?.Invoke() == true;

    /// <inheritdoc cref="ResponderOptions.FindDrainTime"/>
    public TimeSpan? DrainTime => options.FindDrainTime?.Invoke();

    public bool SelectsBySubject => options.AcceptsSubject is not null;

    public bool HasWaitingRequests => !_queue.IsEmpty;

    /// <summary>Handlers that ignore their token take a place until they return.</summary>
    public NodeProblem? Problem
    {
        get
        {
            var stuck = CountOverdue(ReaderProgress.DefaultStuckAfter);
            return stuck == 0 ? null : new(
                NodeProblemCodes.ResponderStuck,
                $"The responder of '{name}' is still running {stuck} of at most "
                + $"{options.MaxConcurrency} handlers whose requests have long timed out.",
                "Find out what they wait for, and pass the cancellation token to those calls.")
            {
                Subject = $"{name}/{handler.RequestType}",
            };
        }
    }

    public void Start() => parts.Jobs.Start(
        new("responder", $"The responder of '{name}' cannot handle requests", RunHandlersAsync)
        {
            Owner = name,
        });

    public void Attach(RequestChannel channel)
    {
        _channels.TryAdd(channel, new());
        channel.Attach(this);
    }

    public void Detach(RequestChannel channel)
    {
        channel.Detach(this);
        _channels.TryRemove(channel, out _);
    }

    public ulong? NumberIn(RequestChannel channel) => _channels.GetValueOrDefault(channel)?.Number;

    public bool HasOfferedIn(RequestChannel channel) =>
        _channels.GetValueOrDefault(channel)?.LastOffer is not null;

    /// <summary>Whether a request of this node can come to this responder.</summary>
    public bool TakesOwn(RequestChannel channel, RequestKind kind) => _channels.ContainsKey(channel)
        && parts.Access.MayAnswer(channel.Topic, parts.Context.Self.Did) && Takes(kind);

    /// <summary>Takes a probe or a request. It does not wait for a handler.</summary>
    public Task ReceiveAsync(ChannelMessage message)
    {
        var isProbe = message.Envelope.Kind == EnvelopeKind.Probe;
        if (!_channels.TryGetValue(message.Channel, out var presence)
            || (!isProbe && message.Envelope.To != presence.Number)
            || !parts.Access.MayAnswer(message.Channel.Topic, message.Author))
        {
            return Task.CompletedTask;
        }

        return isProbe ? AnswerProbeAsync(message, presence)
            : !MayStart(message) || !Takes(RequestKind.OfRequest(message.Content))
                ? SendAsync(message, RequestAnswer.Decline)
            : _queue.TryAdd(message) ? ReportIfFullOfNestedCallsAsync(message.Channel)
            : RefuseAsync(message);
    }

    /// <summary>Answers a request for which a queue has no room.</summary>
    public Task RefuseAsync(ChannelMessage request) =>
        SendAsync(request, _isStopping ? RequestAnswer.Decline : Busy);

    /// <summary>Counts a handler as waiting for this responder, until its call has ended.</summary>
    public async Task WatchNestedCallAsync(RunningRequest outer, Task call)
    {
        _makesNestedCalls = true;
        outer.CountNestedCalls(1);
        await ReportIfFullOfNestedCallsAsync(outer.Message.Channel).ConfigureAwait(false);
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        outer.CountNestedCalls(-1);
    }

    /// <summary>Tells the callers why their open requests may time out. Does not throw.</summary>
    public async Task SendNoticeAsync(RequestChannel channel, string obstacle)
    {
        if (NumberIn(channel) is { } number)
        {
            var envelope = new Envelope(EnvelopeKind.Notice, number, 0, 0);
            await channel.BroadcastAsync(envelope, Obstacle.Write(obstacle))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Lets the running handlers finish, and has the callers send all other requests elsewhere.
    /// The responder must be on standby or stopping.
    /// </summary>
    /// <param name="limit">The longest time for the handlers, besides their own limit.</param>
    public async Task DrainAsync(TimeSpan limit)
    {
        var declines = _queue.TakeAll().Select(next => SendAsync(next, RequestAnswer.Decline));
        var running = _running.Values;
        var wait = limit < options.LeaveTimeout ? limit : options.LeaveTimeout;
        await Task.WhenAll(declines.Concat(running.Select(request => request.Answered)))
            .WaitAsync(wait, parts.Context.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var unfinished = running.Where(request => !request.Answered.IsCompleted).ToList();
        if (unfinished.Count > 0)
        {
            LogAbandoned(parts.Context.Logger, name, unfinished.Count, wait.TotalSeconds);
        }

        await Task.WhenAll(unfinished.Select(AbandonAsync)).ConfigureAwait(false);
    }

    /// <summary>Drains the responder, and tells the callers that it is gone.</summary>
    /// <param name="limit">The longest time for the handlers, besides their own limit.</param>
    public async Task StopAsync(TimeSpan limit)
    {
        _isStopping = true;
        _queue.Close();
        await DrainAsync(limit).ConfigureAwait(false);
        await _aborted.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_channels.Select(joined => LeaveAsync(joined.Key, joined.Value)))
            .ConfigureAwait(false);
    }

    private async Task AbandonAsync(RunningRequest request)
    {
        request.Abort();
        await SendAsync(request.Message, Abandoned).ConfigureAwait(false);
        request.MarkAnswered();
    }

    /// <summary>
    /// No request is refused for this, because another instance may answer the nested ones, and a
    /// handler need not await them.
    /// </summary>
    private Task ReportIfFullOfNestedCallsAsync(RequestChannel channel)
    {
        if (!_makesNestedCalls || !HasWaitingRequests
            || _running.Count(request => request.Value.HasNestedCall) < options.MaxConcurrency)
        {
            return Task.CompletedTask;
        }

        parts.Warnings.WarnOfNestedCalls(name, options.MaxConcurrency);
        var affected = _running.Keys.Select(request => request.Channel).Append(channel).Distinct();
        return Task.WhenAll(affected.Select(each => SendNoticeAsync(each, Obstacle.Nested)));
    }

    private async Task LeaveAsync(RequestChannel channel, Presence presence)
    {
        Detach(channel);

        Task? lastOffer;
        lock (presence.Gate)
        {
            lastOffer = presence.LastOffer;
        }

        // Callers take Gone as proof that a request without an answer was not started.
        if (lastOffer is null || _hasLostAnswer)
        {
            return;
        }

        await lastOffer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await channel.BroadcastAsync(new(EnvelopeKind.Gone, presence.Number, 0, 0), null)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private int CountOverdue(TimeSpan by)
    {
        var limit = parts.Context.Now.Elapsed - by;
        return _running.Count(request => request.Value.Deadline < limit);
    }

    private bool MayStart(ChannelMessage request) =>
        !_isStopping && (!IsOnStandby || request.Channel.Caller.IsLastResort(request));

    private string? FindObstacle(ChannelMessage probe) =>
        IsOnStandby && probe.Author != parts.Context.Self.Did ? Obstacle.Standby
        : CountOverdue(TimeSpan.Zero) >= options.MaxConcurrency ? Obstacle.Overdue
        : null;

    private bool Takes(RequestKind kind) =>
        !_isStopping && handler.Takes(kind.Type) && AcceptsSubject(kind.Subject);

    /// <summary>An exception must not end the job that reads for all responders and callers.
    /// </summary>
    private bool AcceptsSubject(string? subject)
    {
        try
        {
            return options.AcceptsSubject?.Invoke(subject) != false;
        }
#pragma warning disable CA1031 // Not swallowed: it is logged, and the caller gets no-responder.
        catch (Exception e)
#pragma warning restore CA1031
        {
            LogSelectionFailed(parts.Context.Logger, name, e);
            return false;
        }
    }

    private async Task AnswerProbeAsync(ChannelMessage probe, Presence presence)
    {
        var kind = RequestKind.OfProbe(probe.Content);
        var isSuitable = Takes(kind);
        var obstacle = isSuitable ? FindObstacle(probe) : null;
        var content = obstacle is null
            ? Capacity.Write(options.MaxConcurrency, kind.ToProbe())
            : Obstacle.Write(obstacle, kind.ToProbe());
        var envelope = probe.Envelope.Answer(EnvelopeKind.Pass, presence.Number);
        Task sending;
        lock (presence.Gate)
        {
            if (isSuitable && obstacle is null && !_isStopping)
            {
                var clocks = parts.Context.Clock.RealNow;
                envelope = envelope with { Kind = EnvelopeKind.Offer, Clocks = clocks };
            }

            sending = probe.Channel.SendAsync(probe.Route, envelope, content, default);

            // Nothing can overtake a direct offer, but one in the topic may still be unfinished.
            if (envelope.Kind == EnvelopeKind.Offer
                && (probe.Route is null || presence.LastOffer is null))
            {
                presence.LastOffer = sending;
            }
        }

        // If this fails, the caller sends another probe.
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunHandlersAsync(CancellationToken stop)
    {
        using var closing = stop.Register(_queue.Close);
        var loops = Enumerable.Range(0, options.MaxConcurrency).Select(_ => ServeQueueAsync());

        // A handler that never returns must not keep the node from stopping.
        await Task.WhenAll(loops).WaitAsync(_aborted.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ServeQueueAsync()
    {
        // The first request must not run on the thread of the job's actor.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (await _queue.NextAsync().ConfigureAwait(false) is { } request)
        {
            var now = parts.Context.Clock.RealNow;
            var left = ClockOffer.TimeUntil(request.Envelope.Clocks, now);

            // Listed before the check, so that a stop sees every request that will be started.
            var running = _running[request] = new(this, request, now.Elapsed + left);
            Interlocked.MemoryBarrier();
            var answer = !MayStart(request) ? RequestAnswer.Decline
                : left == TimeSpan.Zero ? Expired
                : await HandleAsync(running, left).ConfigureAwait(false);
            await SendAsync(request, answer).ConfigureAwait(false);
            _running.TryRemove(request, out _);
            running.MarkAnswered();
        }
    }

    private async Task<RequestAnswer> HandleAsync(RunningRequest request, TimeSpan left)
    {
        RunningRequest.Current = request;
        using var deadline = request.CancelAfter(left, parts.Context.Time);
        var answer = await handler.AnswerAsync(request.Message, left, request.Canceled)
            .ConfigureAwait(false);
        return answer.Kind == EnvelopeKind.Failure && request.IsAborted ? Abandoned : answer;
    }

    /// <summary>Does not throw. If an answer cannot be sent, its caller times out.</summary>
    private async Task SendAsync(ChannelMessage request, RequestAnswer answer)
    {
        parts.Counters.CountAnswer(answer.Outcome);
        var envelope = request.Envelope.Answer(answer.Kind, request.Envelope.To);
        var sending = request.Channel.SendAsync(request.Route, envelope, answer.Content, default);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!sending.IsCompletedSuccessfully && !request.Channel.IsClosed)
        {
            _hasLostAnswer = true;
        }
    }

    [LoggerMessage(1201, LogLevel.Error,
        "AcceptsSubject of the responder of '{name}' has failed, so it does not take the request.")]
    private static partial void LogSelectionFailed(ILogger logger, string name, Exception e);

    [LoggerMessage(1202, LogLevel.Warning,
        "The responder of '{name}' stops, and cancels {count} requests that have not finished "
        + "within {seconds} s. To give them more time, raise times.handler-stop-timeout, and "
        + "also LeaveTimeout and times.stop-timeout if you have set them.")]
    private static partial void LogAbandoned(
        ILogger logger, string name, int count, double seconds);

    /// <summary>
    /// The responder in one channel. A topic that is joined again fetches its recent requests once
    /// more, so each channel gets a new number, to which none of those is addressed.
    /// </summary>
    private sealed class Presence
    {
        public ulong Number { get; } = RandomSource.NextNumber();

        public Lock Gate { get; } = new();

        /// <summary>Null if no caller knows the responder. Gone must not overtake it.</summary>
        public Task? LastOffer { get; set; }
    }
}
