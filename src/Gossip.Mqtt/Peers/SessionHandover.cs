using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Sessions.Handover;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Peers;

/// <summary>
/// Runs the <see cref="HandoverMachine"/>: it gets sessions from the other listeners before a
/// CONNECT is answered, and gives them the sessions that they ask for. Thread-safe.
/// </summary>
internal sealed class SessionHandover(
    ListenerContext context, ListenerRoster roster, HandoverChannel channel, ClientRegistry clients)
{
    /// <summary>How soon a wait notices that a listener has become unreachable.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A listener that shows signs of life gets this many timeouts, because the earlier connection
    /// can take seconds to store its last packets.
    /// </summary>
    private const int BusyTimeouts = 3;

    /// <summary>An operator's request stays valid although the clocks differ by this much.
    /// </summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly HandoverMachine _machine = new(context.Id);
    private readonly Dictionary<long, (HandoverAttempt Attempt, TaskCompletionSource Done)> _waits =
        [];

    /// <summary>The listeners that have let a request time out, and have been silent since.
    /// </summary>
    private readonly HashSet<long> _silent = [];

    /// <summary>When each listener last wrote, and when it was last asked for a sign of life.
    /// </summary>
    private readonly Dictionary<long, (long HeardAt, long ProbedAt)> _signs = [];

    /// <summary>Takes a client id from all earlier connections, here and elsewhere.</summary>
    /// <remarks>An operator takes it in the same way as a new connection does.</remarks>
    /// <exception cref="Wire.MqttRefusalException">The listener is full or is stopping.</exception>
    public Ticket Begin(
        ClientKey client, ConnectionControl control, SessionRecord? stored,
        bool isByOperator = false)
    {
        var holder = stored is { DisconnectedAt: null } ? stored.Listener : (long?)null;
        var rank = SessionRecord.NextConnection(stored, control.WaitingSince ?? context.Now);
        var serving = roster.Serving;
        var asked = serving.Count == 0 ? [] : roster.FindConnected(holder);
        var asksAll = asked.Count >= serving.Count && !roster.HasUnaskable;
        var deadline = isByOperator
            ? context.Now + (BusyTimeouts * context.Options.HandoverTimeout) + ClockTolerance
            : (DateTimeOffset?)null;
        using var scope = _gate.EnterScope();
        var claim = clients.Add(client, control, isByOperator);
        return new(claim, Request(client, rank, asked, deadline), holder, asksAll);
    }

    /// <summary>Waits until the earlier connections have ended, and this node has their data.
    /// </summary>
    public async Task<Reach> WaitAsync(Ticket ticket, CancellationToken stop)
    {
        var timeout = context.Options.HandoverTimeout;
        var isAnswered = await WaitForAnswersAsync(
            ticket.Attempt, timeout, () => roster.FindConnected(ticket.Holder), stop)
            .ConfigureAwait(false);
        await ticket.Claim.EarlierReleased.WaitAsync(stop).ConfigureAwait(false);
        return isAnswered && ticket.AsksAll ? Reach.Complete : Reach.Partial;
    }

    /// <inheritdoc cref="HandoverMachine.Establish"/>
    public void Establish(Ticket ticket, long time)
    {
        using var scope = _gate.EnterScope();
        HandoverMachine.Establish(ticket.Attempt, time);
    }

    /// <summary>Frees the client id, once the connection has stored everything.</summary>
    public async Task EndAsync(Ticket ticket)
    {
        await ticket.Claim.EarlierReleased.ConfigureAwait(false);
        using var scope = _gate.EnterScope();
        foreach (var answer in _machine.End(ticket.Attempt))
        {
            channel.Send(answer);
        }

        clients.Release(ticket.Claim);
    }

    /// <summary>Waits until this node has what the listeners had that it could just reach.
    /// </summary>
    public async Task CatchUpAsync(TimeSpan timeout, CancellationToken stop)
    {
        var asked = roster.RecentlyConnected;
        HandoverAttempt attempt;
        lock (_gate)
        {
            // The pause may have made them look silent.
            _silent.Clear();
            attempt = Request(null, 0, asked);
        }

        try
        {
            await WaitForAnswersAsync(attempt, timeout, () => roster.Serving, stop)
                .ConfigureAwait(false);
        }
        finally
        {
            using var scope = _gate.EnterScope();
            _machine.End(attempt);
        }
    }

    public Task RunAsync(CancellationToken stop) => channel.ReadAsync(Handle, stop);

    private HandoverAttempt Request(
        ClientKey? client, long rank, List<long> asked, DateTimeOffset? operatorDeadline = null)
    {
        var attempt = _machine.Begin(client, rank, asked);
        if (asked.Count > 0)
        {
            channel.Send(attempt.Request with { OperatorDeadline = operatorDeadline });
        }

        return attempt;
    }

    private void Handle(HandoverMessage message, string node)
    {
        if (message is HandoverRequest)
        {
            roster.Add(node, message.From);
        }

        using var scope = _gate.EnterScope();
        _silent.Remove(message.From);
        _signs[message.From] = (context.Time.GetTimestamp(), 0);
        if (message is HandoverRequest { To.IsDefault: false } request)
        {
            Answer(request);
        }
        else if (message is HandoverAnswer answer && answer.To == context.Id)
        {
            _machine.Receive(answer);
            if (_waits.GetValueOrDefault(answer.Id) is ({ Awaited.Count: 0 }, var done))
            {
                done.TrySetResult();
            }
        }
    }

    private void Answer(HandoverRequest request)
    {
        if (context.ExpiredBy - request.OperatorDeadline is { Ticks: > 0 } lateness)
        {
            if (request is { Client: { } client } && request.To.Contains(context.Id))
            {
                context.Reports.Logger.OperatorRequestIgnored(
                    client, (long)Math.Ceiling(lateness.TotalSeconds));
            }

            return;
        }

        var (yields, answer) = _machine.Receive(request);
        if (yields)
        {
            clients.Find(request.Client!)!.Control.TakeOver(request.OperatorDeadline is not null);
        }

        if (answer is not null)
        {
            channel.Send(answer);
        }
    }

    /// <summary>Returns whether all listeners have answered, and their data has arrived.</summary>
    private async Task<bool> WaitForAnswersAsync(
        HandoverAttempt attempt, TimeSpan timeout, Func<List<long>> findReachable,
        CancellationToken stop)
    {
        if (attempt.Request.To.IsEmpty)
        {
            return true;
        }

        var start = context.Time.GetTimestamp();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        HandoverAnswer[]? answers;
        try
        {
            while ((answers = Collect()) is null)
            {
                await done.Task.WaitAsync(PollInterval, context.Time, stop)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stop.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            using var scope = _gate.EnterScope();
            _waits.Remove(attempt.Request.Id);
        }

        var hasRecords = await channel.WaitForContentAsync(answers, stop).ConfigureAwait(false);
        return hasRecords && answers.Length == attempt.Request.To.Length;

        HandoverAnswer[]? Collect() =>
            CollectAnswers(attempt, done, findReachable(), start, timeout);
    }

    /// <summary>Returns null while an answer can still be expected.</summary>
    private HandoverAnswer[]? CollectAnswers(
        HandoverAttempt attempt, TaskCompletionSource done, List<long> reachable, long start,
        TimeSpan timeout)
    {
        var isOverdue = context.Time.GetElapsedTime(start) >= BusyTimeouts * timeout;
        using var scope = _gate.EnterScope();
        _waits[attempt.Request.Id] = (attempt, done);
        foreach (var listener in attempt.Awaited.ToArray())
        {
            if (isOverdue || !reachable.Contains(listener) || IsSilent(listener, start, timeout))
            {
                attempt.StopAwaiting(listener);
            }
        }

        return attempt.Awaited.Count > 0 ? null : [.. attempt.Answers];
    }

    /// <summary>Also asks a quiet listener for a sign of life, which it can give at once.</summary>
    private bool IsSilent(long listener, long start, TimeSpan timeout)
    {
        var (heardAt, probedAt) = _signs.GetValueOrDefault(listener);
        var quietSince = Math.Max(start, heardAt);
        var quiet = context.Time.GetElapsedTime(quietSince);
        if (quiet >= timeout)
        {
            _silent.Add(listener);
        }
        else if (quiet >= timeout / 4 && probedAt < quietSince)
        {
            _signs[listener] = (heardAt, context.Time.GetTimestamp());
            _machine.End(Request(null, 0, [listener]));
        }

        return _silent.Contains(listener);
    }

    /// <summary>A connection's hold on its client id.</summary>
    /// <param name="Claim">Its place in this listener.</param>
    /// <param name="Attempt">Its request to the other listeners.</param>
    /// <param name="Holder">The listener at which the client's record was open, or null.</param>
    /// <param name="AsksAll">Whether every other listener was reachable.</param>
    internal sealed record Ticket(
        ClientRegistry.Claim Claim, HandoverAttempt Attempt, long? Holder, bool AsksAll);
}
