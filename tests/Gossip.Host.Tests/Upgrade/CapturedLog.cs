using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>Collects the log of a node, either from its process or as its logger.</summary>
internal sealed class CapturedLog : TextWriter, ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();

    public override Encoding Encoding => Encoding.UTF8;

    public string[] LinesWith(string text) =>
        [.. _lines.Where(line => line.Contains(text, StringComparison.Ordinal))];

    public override Task WriteLineAsync(string? value)
    {
        _lines.Enqueue(value ?? "");
        return Task.CompletedTask;
    }

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) =>
        _lines.Enqueue($"{logLevel}: {formatter(state, exception)}");

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public override string ToString() => string.Join('\n', _lines);
}
