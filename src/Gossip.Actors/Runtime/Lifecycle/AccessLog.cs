using Gossip.Actors.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>Logs at the start of a node who has access to it, if that may be a surprise.</summary>
internal static partial class AccessLog
{
    public static void Report(ILogger logger, GossipOptions options, bool isSecretNew)
    {
        foreach (var warning in AccessSettings.InvalidScopes(options))
        {
            InvalidScope(logger, warning);
        }

        if (new TlsPolicy(options.TlsVersion).Limitation is { } limitation)
        {
            NoTls13(logger, limitation);
        }

        if (isSecretNew)
        {
            // A node that dials nobody but its hub is the first one, which is meant to create it.
            var hubs = options.Preset == GossipPreset.Site ? options.JoinOffersFrom.Count : 0;
            var level = options.Bootstrap.Count > hubs ? LogLevel.Warning : LogLevel.Information;
            SecretCreated(logger, level, options.MemberSecretFile);
        }
    }

    [LoggerMessage(560, LogLevel.Warning, "{warning}")]
    private static partial void NoTls13(ILogger logger, string warning);

    [LoggerMessage(483, LogLevel.Warning, "{warning}")]
    private static partial void InvalidScope(ILogger logger, string warning);

    [LoggerMessage(
        EventId = 484,
        Message = "The member secret {path} did not exist, so this node created a new one. If this "
            + "is the first node of a cluster, copy the file to the others. Otherwise, replace it "
            + "with the cluster's secret and restart this node. A hub and its sites never share "
            + "a secret.")]
    private static partial void SecretCreated(ILogger logger, LogLevel level, string? path);
}
