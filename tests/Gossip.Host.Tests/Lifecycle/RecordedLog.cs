using System.Collections.Concurrent;
using Gossip.Host.Tests.Lifecycle.Instances;
using Microsoft.Extensions.Logging;

namespace Gossip.Host.Tests.Lifecycle;

/// <summary>Collects what an instance and its successor log, with levels and categories.</summary>
internal sealed class RecordedLog : ILoggerProvider, ILoggerFactory
{
    private readonly ConcurrentQueue<(LogLevel Level, string Category, string Text)> _lines = new();

    public bool HasErrors => _lines.Any(line => line.Level >= LogLevel.Error);

    public bool HasWarned(string category, string text = "") => _lines.Any(line =>
        line.Level == LogLevel.Warning && line.Category == category
        && line.Text.Contains(text, StringComparison.Ordinal));

    public void Add(LogLevel level, string category, string text) =>
        _lines.Enqueue((level, category, text));

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public override string ToString() =>
        string.Join('\n', _lines.Select(line => $"{line.Level} {line.Category}: {line.Text}"));

    public void Dispose()
    {
    }

    private sealed class Logger(RecordedLog log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning
            || (logLevel == LogLevel.Information
                && category.StartsWith("Gossip", StringComparison.Ordinal));

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            // The .NET host logs the failure that a test has caused as an error.
            if (IsEnabled(logLevel) && exception?.Message != FailingService.Reason)
            {
                log.Add(logLevel, category, $"{formatter(state, exception)} {exception}");
            }
        }
    }
}
