using Microsoft.Extensions.Logging;

namespace Gossip.TestKit.Tester;

/// <summary>
/// Notices when an actor's state is not saved or not restored. A node only logs that, and a replay
/// would hide it from a test.
/// </summary>
internal sealed class StateProblemLogger(ILogger inner) : ILogger
{
    /// <summary>The first such log message since this property was last cleared.</summary>
    public string? StateProblem { get; set; }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) =>
        logLevel >= LogLevel.Warning || inner.IsEnabled(logLevel);

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (eventId.Name is nameof(Gossip.Actors.Platform.Telemetry.Log.ActorReplays)
            or nameof(Gossip.Actors.Platform.Telemetry.Log.SnapshotFailed))
        {
            StateProblem ??= formatter(state, exception);
        }

        inner.Log(logLevel, eventId, state, exception, formatter);
    }
}
