using Microsoft.Extensions.Logging;

namespace Gossip.NodeSimulation;

/// <summary>Looks for the warnings with which a relay gives up the order of messages.</summary>
internal sealed class HandoverWatch(Action onTimeout) : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (eventId.Name is "HandoverTimedOut" or "HandoverSkipped")
        {
            onTimeout();
        }
    }

    public void Dispose()
    {
    }
}
