namespace Gossip.Mqtt.Sessions;

/// <summary>How far a new subscription has got through the retained messages.</summary>
/// <param name="Subscription">The subscription.</param>
/// <param name="After">The last name that was read, or null at the beginning.</param>
internal sealed record RetainedScan(ClientSubscription Subscription, string? After = null);
