using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Lowers the errors that EF Core logs about this package's own statements to the level Debug. The
/// package repeats those statements, and reports a lasting failure once.
/// </summary>
internal sealed class QuietLogs(ILoggerFactory inner) : ILoggerFactory
{
    private static readonly AsyncLocal<bool> IsOwnWork = new();

    /// <summary>Applies until the calling method returns, which must be an async one.</summary>
    public static void Begin() => IsOwnWork.Value = true;

    public ILogger CreateLogger(string categoryName) =>
        new Logger(inner.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        // The application owns the inner factory.
    }

    private sealed class Logger(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(Lower(logLevel));

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            var level = Lower(logLevel);
            inner.Log(level, eventId, state, exception, formatter);
        }

        private static LogLevel Lower(LogLevel level) =>
            level == LogLevel.Error && IsOwnWork.Value ? LogLevel.Debug : level;
    }
}
