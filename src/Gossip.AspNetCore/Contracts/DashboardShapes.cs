using System.Text.Json.Serialization;
using Gossip.Actors;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol;
using static System.Text.Json.Serialization.JsonIgnoreCondition;

namespace Gossip.AspNetCore.Contracts;

/// <summary>What the reader's token permits beside reading: buttons without a right are hidden.
/// </summary>
internal sealed record AccessShape(bool Publish, bool Admin);

/// <summary>Time of a look, by the node's clock; both in milliseconds.</summary>
internal sealed record MomentShape(long Time, long Uptime);

/// <summary>The node itself, without what changes every second.</summary>
internal sealed record SelfShape(
    string Did, string Network, string? Address, string Store, string Cluster, string Version,
    string[] NotReady, PartitionView[] Partitions, int Twins, string? ForgettingSuspended,
    string? Name)
{
    /// <summary>Those of the reasons in NotReady that do not end by themselves.</summary>
    public string[] Faults { get; init; } = [];

    public UnsentShape? Unsent { get; init; }

    public static SelfShape Of(NodeStatus status) => new(
        $"{status.Did}", status.Network, status.Address, status.Store, status.Cluster,
        ApiNames.Version, [.. status.NotReady],
        [.. status.Partitions.OrderBy(apart => apart.Did, StringComparer.Ordinal)],
        status.Twins.Length, status.ForgettingSuspended, status.Name)
    {
        Unsent = UnsentShape.Of(status.Unsent),
    };
}

/// <summary>
/// A topic. Peers counts the connected ones that carry it, Compared those with which it was
/// compared since they connected; Lags are only of those behind. Blocked counts entries that wait
/// for others, Lost the logs with slots that no peer could serve.
/// </summary>
internal sealed record CarriedTopicShape(
    string Name, string Root, long Entries, long Bytes, int Logs, long Newest, long Position,
    int Peers, int Compared, TopicLagShape[] Lags, int Blocked, int Lost, ClosureShape[] Closures,
    string Scope, string JoinCommand, string Id, string Condition, string? ConditionReason,
    long Delivered, TopicLimitsShape Limits, bool InMemory,
    [property: JsonIgnore(Condition = WhenWritingDefault)] bool ReadOnly = false,
    [property: JsonIgnore(Condition = WhenWritingDefault)] bool Hidden = false)
{
    public static CarriedTopicShape Of(TopicStatus topic) => new(
        topic.Name.Value, $"{topic.Root}", topic.Statistics.Entries, topic.Statistics.Bytes,
        topic.Statistics.Logs, topic.Statistics.Newest, topic.Position,
        topic.Lags.Length, topic.Lags.Count(lag => lag.ComparedAt > 0),
        [.. topic.Lags
            .Where(lag => lag.Behind > 0)
            .OrderBy(lag => lag.Did, StringComparer.Ordinal)
            .Select(lag => new TopicLagShape(lag.Did, lag.Behind))],
        topic.Blocked.Length, topic.Lost.Length,
        [.. topic.Closures.Select(ResponseMapper.Shape)], ApiJson.NameOf(topic.Scope),
        ShellCommand.Format("gossip topics join", [$"{new TopicRef(topic.Id, topic.Name)}"]),
        $"{topic.Id}", ApiJson.NameOf(topic.Condition), topic.ConditionReason, topic.Delivered,
        ResponseMapper.Shape(topic.Limits), topic.Name.IsInMemory,
        topic.Policy is { MayWrite: false });
}

/// <summary>Entries that a connected peer lacks.</summary>
internal sealed record TopicLagShape(string Did, long Behind);

/// <summary>An entry as one line: the beginning of its first payload, null if that is no text.
/// </summary>
internal sealed record RecentEntryShape(
    string Topic, long Position, string Author, long Time, int Payloads, string? Text);
