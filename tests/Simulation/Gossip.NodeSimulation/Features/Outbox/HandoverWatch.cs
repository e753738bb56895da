using Microsoft.Extensions.Logging;

namespace Gossip.NodeSimulation;

/// <summary>Checks that a relay gives up the order of messages only when it may.</summary>
internal sealed class HandoverWatch(OutboxFeature outbox, Instance instance)
    : ILoggerProvider, ILogger
{
    /// <summary>A relay does not see the progress that others make during its last attempt.
    /// </summary>
    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(2.5);

    private World World => outbox.World;

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (eventId.Name is not ("HandoverTimedOut" or "HandoverSkipped")
            || !formatter(state, null).Contains(nameof(SharedDatabase), StringComparison.Ordinal))
        {
            return;
        }

        outbox.Rows.RecordHandoverTimeout();
        var isAllowed = eventId.Name == "HandoverSkipped"
            ? outbox.Instances.Exists(MayBeGoneForGood)
            : HasWaited();
        if (!isAllowed)
        {
            outbox.Fail("handover-early", $"{instance} logged {eventId.Name}.");
        }
    }

    public void Dispose()
    {
    }

    private bool MayBeGoneForGood(Instance other) =>
        other != instance && other.Stopping.IsCancellationRequested;

    /// <summary>Each row that a relay deletes is a further message to wait for, unless it was
    /// published earlier.</summary>
    private bool HasWaited()
    {
        var since = World.Now - outbox.Options.HandoverTimeout + 0.1.Seconds();
        var hasNewerMessage = outbox.Rows.All.Any(row => row.CanceledAt is null
            && row.DeletedAt > since && row.DeletedAt < World.Now - Attempt
            && row.Dates.All(date => date > EventLoop.Origin + since));
        return instance.CreatedAt <= since && (!hasNewerMessage
            || World.Accidents.Include(FaultKinds.Slowdown, instance.Machine, since));
    }
}
