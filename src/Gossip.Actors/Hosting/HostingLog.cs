using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Hosting;

/// <summary>Log messages about how an application has registered and configured its node.</summary>
internal static partial class HostingLog
{
    public const string Category = "Gossip";

    [LoggerMessage(240, LogLevel.Warning, "{warning}")]
    public static partial void SettingIgnored(this ILogger logger, string warning);

    [LoggerMessage(241, LogLevel.Warning,
        "IGossipPublisher, IGossipSubscriber and GossipNode cannot be injected. Add "
        + "services.AddGossipNode() beside services.AddAkka(…).")]
    public static partial void ServicesMissing(this ILogger logger);

    [LoggerMessage(243, LogLevel.Warning,
        "The application is still starting after {seconds} s, so its responders take no requests, "
        + "but the node's readiness no longer waits for them. If a deployment relies on that "
        + "readiness, raise times.catch-up-timeout above the time that the start takes.")]
    public static partial void ReadyBeforeResponders(this ILogger logger, double seconds);
}
