using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>The log messages about the store that a node has opened.</summary>
internal static partial class StoreLog
{
    [LoggerMessage(860, LogLevel.Warning,
        "The custom store {Store} does not support these features: {Features}. If it wraps a "
        + "built-in store, derive it from DelegatingStore to keep them.")]
    public static partial void StoreLacksFeatures(
        this ILogger logger, string store, string features);

    [LoggerMessage(861, LogLevel.Information,
        "The store was migrated from schema {from} to schema {to}. The version of Gossip that "
        + "wrote it can no longer open it.")]
    public static partial void StoreMigrated(this ILogger logger, int from, int to);
}
