using Microsoft.Extensions.Logging;

namespace Gossip.NodeSimulation;

/// <summary>Writes an application's log to the trace, and has its warnings checked.</summary>
internal sealed class InstanceLogger(World world, Instance instance) : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        var text = formatter(state, exception);
        if (exception is not null)
        {
            text += $" [{exception.GetType().Name}: {exception.Message}]";
        }

        text = text.Replace(world.PathOf(""), "", StringComparison.Ordinal);
        world.Trace.Add(instance.Machine.Name, $"{logLevel} {eventId}", text);
        if (MomentOf(eventId) is { } moment)
        {
            world.Triggers.Fire(moment, instance.Machine);
        }

        if (logLevel >= LogLevel.Warning)
        {
            // One event reports all problems, so its name alone would not tell them apart.
            var values = state as IEnumerable<KeyValuePair<string, object?>> ?? [];
            var code = values.FirstOrDefault(value => value.Key == "code").Value;
            var name = eventId.Name == "ProblemStarted" ? $"{code}" : $"{eventId}";
            instance.Warnings.Add(name);
            world.Hygiene.CheckWarning(instance, name, text);
        }
    }

    public void Dispose()
    {
    }

    private static Moment? MomentOf(EventId logged) => logged.Name switch
    {
        "PeerAdded" or "DialerAdded" => Moment.Connect,
        "LogForked" => Moment.Fork,
        _ => null,
    };
}
