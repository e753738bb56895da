using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>Warns, once for each type, of data that is not read from JSON. Thread-safe.</summary>
internal sealed partial class JsonWarnings(ILogger logger)
{
    private readonly ConcurrentDictionary<Type, bool> _incomplete = new();

    /// <summary>Reports that a value was read without some of its members.</summary>
    public void OnIncomplete(Type type, Exception reason)
    {
        if (_incomplete.TryAdd(type, true))
        {
            LogIncomplete(logger, type.Name, reason.Message);
        }
    }

    [LoggerMessage(211, LogLevel.Warning,
        "A {type} was read incompletely, because the JSON of a member does not fit. This is logged "
        + "once for each type. {reason}")]
    private static partial void LogIncomplete(ILogger logger, string type, string reason);
}
