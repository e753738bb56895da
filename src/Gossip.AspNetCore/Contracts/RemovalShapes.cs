namespace Gossip.AspNetCore.Contracts;

/// <summary>What leaving or purging a topic deleted on this node, and what a purge kept.</summary>
internal sealed record TopicRemovalShape(
    string Topic, long Messages, long Bytes, long RemainingMessages);

/// <summary>A retired application, and the number of topics that it has left.</summary>
internal sealed record ForgottenShape(string Application, int Topics);

/// <summary>Quotas that the node cannot keep, and topics that grow without a limit.</summary>
internal sealed record RetentionShape(RetentionWarningShape[] Warnings);

/// <summary>The topic is null if the warning concerns the whole node.</summary>
internal sealed record RetentionWarningShape(string? Topic, string Text);
