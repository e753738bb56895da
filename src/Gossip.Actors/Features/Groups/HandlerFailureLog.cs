using Gossip.Actors.Features.Groups.Rules;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Logs the failures of one group's handler. An outage can cause thousands, so only the first few,
/// those of a new kind and ever rarer reminders are warnings. The rest is logged at the level
/// Debug. Thread-safe.
/// </summary>
internal sealed class HandlerFailureLog(NodeContext node)
{
    /// <summary>The failures that are warnings in any case.</summary>
    private const int FirstFailures = 3;

    /// <summary>The types of exceptions that are each logged once.</summary>
    private const int KindsMax = 16;

    private static readonly TimeSpan FirstReminder = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ReminderMax = TimeSpan.FromHours(1);

    /// <summary>Longer than the default delays, so the next failure is a new event.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly HashSet<Type> _kinds = [];
    private TimeSpan? _lastAt;
    private TimeSpan _loggedAt;
    private TimeSpan _interval;
    private long _failures;
    private long _omitted;

    /// <param name="worker">The worker of the message's topic.</param>
    /// <param name="delivery">The attempt.</param>
    /// <param name="isLast">Whether the message becomes a dead letter.</param>
    /// <param name="error">What was thrown.</param>
    public void Write(LocalWorker worker, GroupDelivery delivery, bool isLast, Exception error)
    {
        // A dead letter has only the text of its error, so its stack trace is always logged.
        var omitted = isLast ? 0 : Admit(error.GetBaseException().GetType(), node.Now.Elapsed);
        var level = omitted is null ? LogLevel.Debug : LogLevel.Warning;
        if (node.Logger.IsEnabled(level))
        {
            var (id, label) = (LocalWorker.IdOf(delivery), MessageLabel.Of(delivery));
            var outlook = isLast ? "That was its last attempt."
                : omitted is null or 0 ? "It will be retried."
                : $"It will be retried. {omitted} other attempts failed since the last warning.";
            node.Logger.HandlerFailed(
                level, worker.Id.Name, worker.Topic, id, label, delivery.Attempt, outlook, error);
        }
    }

    /// <summary>Logs the failure of a batch whose messages have all passed in smaller ones.
    /// </summary>
    public void WriteForBatch(LocalWorker worker, int count, Exception error)
    {
        var omitted = Admit(error.GetBaseException().GetType(), node.Now.Elapsed);
        var level = omitted is null ? LogLevel.Debug : LogLevel.Warning;
        node.Logger.BatchFailed(level, worker.Id.Name, worker.Topic, count, error);
    }

    /// <summary>Returns null if the failure is no warning, or else the number left out before it.
    /// </summary>
    private long? Admit(Type kind, TimeSpan now)
    {
        lock (_gate)
        {
            if (_lastAt is null || now - _lastAt > QuietTime)
            {
                (_failures, _interval) = (0, FirstReminder);
                _kinds.Clear();
            }

            _lastAt = now;
            var isNew = _kinds.Count < KindsMax && _kinds.Add(kind);
            if (++_failures > FirstFailures && !isNew)
            {
                if (now - _loggedAt < _interval)
                {
                    _omitted++;
                    return null;
                }

                _interval = Backoff.Next(_interval, ReminderMax);
            }

            var omitted = _omitted;
            (_loggedAt, _omitted) = (now, 0);
            return omitted;
        }
    }
}
