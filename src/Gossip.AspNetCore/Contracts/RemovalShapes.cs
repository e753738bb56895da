using System.Text.Json.Serialization;

namespace Gossip.AspNetCore.Contracts;

/// <summary>What leaving or purging a topic deleted on this node, and what a purge kept.</summary>
internal sealed record TopicRemovalShape(
    string Topic, long Messages, long Bytes, long RemainingMessages)
{
    /// <summary>Is present if some of the entries remain only on peers without a disk.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }
}

/// <summary>A retired application, and the number of topics that it has left.</summary>
internal sealed record ForgottenShape(string Application, int Topics);

/// <summary>Quotas that the node cannot keep, and topics that grow without a limit.</summary>
internal sealed record RetentionShape(RetentionWarningShape[] Warnings);

/// <summary>The topic is null if the warning concerns the whole node.</summary>
internal sealed record RetentionWarningShape(string? Topic, string Text);
