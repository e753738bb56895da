using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>The options that a message must keep while it waits to be published.</summary>
internal static class DeferredLabels
{
    public const string Header = "label";

    /// <summary>No wrong clock lets a message expire with this time to live.</summary>
    private static readonly TimeSpan Life = TimeSpan.FromDays(1_000);

    public static PublishOptions Create(string label, Command step) => new()
    {
        Headers = new Dictionary<string, string> { [Header] = label },
        Subject = label,
        PartitionKey = step.Find("partition"),
        TimeToLive = step.Has("expires") ? Life : null,
        Delay = step.Has("delay") ? step.Duration("delay") : null,
    };

    public static void CheckLabels(
        this Feature feature, Message<string> message, string label, string? partition)
    {
        if (message.Subject != label || message.Headers.GetValueOrDefault(Header) != label
            || message.Headers.GetValueOrDefault("partition-key") != partition)
        {
            feature.Fail("labels-changed", $"{message.Value} has other headers than it was given.");
        }
    }

    /// <summary>A time to live counts from the due time, which lies in the given period.</summary>
    public static void CheckExpiry(
        this Feature feature, Message<string> message, Command step, TimeSpan from, TimeSpan until)
    {
        var dueAt = message.ExpiresAt - Life - EventLoop.Origin;
        var rounding = 0.002.Seconds();
        var isMisdated = (dueAt < from - rounding || dueAt > until + rounding)
            && !feature.World.Accidents.Include(FaultKinds.Clock);
        if (isMisdated || dueAt.HasValue != step.Has("expires"))
        {
            feature.Fail("wrong-expiry", $"{message.Value} expires at '{message.ExpiresAt:O}'.");
        }
    }
}
