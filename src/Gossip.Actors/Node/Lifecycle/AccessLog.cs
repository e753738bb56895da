using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>Logs at the start of a node who has access to it, if that may be a surprise.</summary>
internal static partial class AccessLog
{
    public static void Report(ILogger logger, GossipOptions options)
    {
        if (new TlsPolicy(options.TlsVersion).Limitation is { } limitation)
        {
            NoTls13(logger, limitation);
        }
    }

    [LoggerMessage(560, LogLevel.Warning, "{warning}")]
    private static partial void NoTls13(ILogger logger, string warning);
}
