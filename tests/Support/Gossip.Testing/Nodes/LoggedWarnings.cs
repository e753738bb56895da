using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Nodes;

/// <summary>Collects the warnings and errors that nodes log.</summary>
internal sealed class LoggedWarnings : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();

    /// <summary>The lowest level that is collected.</summary>
    public LogLevel Level { get; init; } = LogLevel.Warning;

    public string[] With(string text) =>
        [.. _lines.Where(line => line.Contains(text, StringComparison.Ordinal))];

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= Level;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => _lines.Enqueue(formatter(state, exception));

    public void Dispose()
    {
    }
}
