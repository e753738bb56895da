namespace Gossip.Actors.Features.Backlogs;

/// <summary>The backlog of a named consumer, for metrics and health checks.</summary>
internal sealed record ConsumerBacklog(string Kind, string Topic, string Name, Backlog Backlog)
{
    public const string Subscription = "subscription";
    public const string Actor = "actor";
    public const string Group = "group";
}
