using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Platform.Telemetry;

/// <summary>
/// Keeps the messages of a node that is prepared before its host has a logger. Thread-safe.
/// </summary>
internal sealed class DeferredLogger : ILogger
{
    private readonly Lock _gate = new();
    private readonly List<Action<ILogger>> _waiting = [];
    private ILogger? _target;

    /// <summary>Passes on the messages so far, and all later ones.</summary>
    public void Attach(ILogger target)
    {
        lock (_gate)
        {
            _target = target;
            _waiting.ForEach(write => write(target));
            _waiting.Clear();
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => _target?.IsEnabled(logLevel) ?? true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        lock (_gate)
        {
            if (_target is null)
            {
                _waiting.Add(target => target.Log(logLevel, eventId, state, exception, formatter));
            }
            else
            {
                _target.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
