using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>Warns of settings with which a hub or a site cannot keep its promises.</summary>
internal static partial class FleetSetupLog
{
    /// <summary>In code, a new section replaces the preset's values without any sign.</summary>
    public static void ReportOptions(ILogger logger, GossipOptions options)
    {
        if (options is { Preset: GossipPreset.Site, Retention.KeepUnsent: false })
        {
            Overridden(logger, "retention.keep-unsent", "unsent messages can be deleted");
        }

        if (options.Preset == GossipPreset.Hub
            && options.Sizes.ConnectionsMax <= new GossipLimitOptions().ConnectionsMax)
        {
            Overridden(logger, "sizes.connections-max", "few sites can connect");
        }
    }

    /// <summary>Called for each session with a peer that is not a cluster member.</summary>
    public static void ReportGuest(ILogger logger, GossipOptions options, Did peer)
    {
        if (options.Preset == GossipPreset.Hub && options.JoinOffersFrom.Contains(peer))
        {
            HubIsGuest(logger, peer);
        }
    }

    [LoggerMessage(972, LogLevel.Warning,
        "The preset's value of {setting} is overridden, so {consequence}. In code, change a "
        + "section of the preset with a 'with' expression instead of replacing it.")]
    private static partial void Overridden(ILogger logger, string setting, string consequence);

    [LoggerMessage(973, LogLevel.Warning,
        "The hub node {peer} is not a cluster member of this one, so the consumer groups of both "
        + "handle every message. Give both nodes the same member-secret-file.")]
    private static partial void HubIsGuest(ILogger logger, Did peer);
}
