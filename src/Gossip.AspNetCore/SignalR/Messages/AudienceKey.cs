namespace Gossip.AspNetCore.SignalR.Messages;

/// <summary>Identifies an audience well enough to slow its senders, by its first name.</summary>
internal readonly record struct AudienceKey(string Hub, AudienceKind Kind, string Name)
{
    public static AudienceKey Of(string hub, Audience audience) =>
        new(hub, audience.Kind, audience.Names is [var first, ..] ? first : "");
}
