using System.ComponentModel;

namespace Gossip.Actors;

/// <summary>With whom a node compares, and how both find out what one of them lacks.</summary>
public sealed record GossipAntiEntropyOptions
{
    /// <summary>
    /// <see cref="Fanout"/> that grows with the number of peers n: ⌈log₂(n + 1)⌉.
    /// </summary>
    public const int AdaptiveFanout = 0;

    internal const int FanoutMost = 64;

    /// <summary>
    /// How the peers of the next rounds are chosen: random, round-robin (each once per cycle),
    /// least-recent (compared longest ago) or most-reliable (who answered most rounds; others now
    /// and then). Round-robin passes over nobody, so a peer that lacks something is found within
    /// as many intervals as there are peers.
    /// </summary>
    public string Partners { get; init; } = PartnerSelection.Default;

    /// <summary>
    /// Peers compared with in each interval, or <see cref="AdaptiveFanout"/>. One is enough where
    /// push works, and costs the least.
    /// </summary>
    public int Fanout { get; init; } = 1;

    /// <summary>
    /// The method: clock shows the digests of all logs, bloom, merkle and rateless find those that
    /// differ. auto takes clock where one side has few logs, and rateless otherwise, whose bytes
    /// depend on the difference alone.
    /// </summary>
    public string Method { get; init; } = ReconciliationMethods.Auto;

    /// <summary>Topics with another method than the rest.</summary>
    public IReadOnlyList<TopicMethod> TopicMethods { get; init; } = [];

    /// <summary>
    /// The depth of the tree in the rounds that this node starts with the method merkle, in bits:
    /// 8, 12, 16, 20 or 24. A shallower tree needs fewer round trips, and sends larger leaves.
    /// </summary>
    public int MerkleDepth { get; init; } = 16;

    /// <summary>
    /// If more than this percentage of a topic's logs differ, the methods merkle and rateless give
    /// up, and both nodes send the full list, which is then shorter. The lower value of the two
    /// nodes can apply.
    /// </summary>
    public int FullSyncPercent { get; init; } = 10;

    /// <summary>The names of all methods.</summary>
    public static IReadOnlyList<string> MethodNames { get; } = [.. ReconciliationMethods.Names];

    /// <summary>The names of all strategies for <see cref="Partners"/>.</summary>
    internal static IReadOnlyList<string> PartnerNames { get; } = [.. PartnerSelection.Names];

    internal IEnumerable<string> Refusals() =>
        (from method in TopicMethods.Select(topic => topic.Method).Prepend(Method)
         where !MethodNames.Contains(method)
         select $"anti-entropy: a method must be one of {string.Join(", ", MethodNames)}, not "
             + $"'{method}'")
        .Concat(PartnerNames.Contains(Partners)
            ? []
            : [$"partners: must be one of {string.Join(", ", PartnerNames)}, not '{Partners}'"])
        .Concat(Fanout is >= AdaptiveFanout and <= FanoutMost
            ? []
            : [$"fanout: must be from 1 to {FanoutMost}, or 0 for adaptive, not {Fanout}"])
        .Concat(ReconciliationMethods.MerkleDepths.Contains(MerkleDepth)
            ? []
            : ["merkle-depth: must be one of "
                + $"{string.Join(", ", ReconciliationMethods.MerkleDepths)}, not {MerkleDepth}"]);
}

/// <summary>A topic, by name, and the method by which its logs are compared.</summary>
[TypeConverter(typeof(SettingConverter.OfTopicMethod))]
public sealed record TopicMethod(string Topic, string Method)
{
    public override string ToString() => $"{Topic}={Method}";
}
