namespace Gossip.Mqtt.Topics;

/// <summary>What a connection relies on.</summary>
/// <param name="Names">The names of its will and of its last message.</param>
/// <param name="Filters">The filters of its subscriptions, without <c>$share/NAME/</c>.</param>
internal sealed record RightsInUse(string[] Names, string[] Filters);
