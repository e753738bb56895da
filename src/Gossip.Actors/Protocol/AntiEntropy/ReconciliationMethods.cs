namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Chooses by which method nodes find out which logs of a topic differ: the one that somebody
/// <paramref name="asked"/> for, the topic's, or that of all topics.
/// </summary>
internal sealed class ReconciliationMethods(GossipAntiEntropyOptions options, string? asked)
{
    /// <summary>Whatever takes the fewest bytes.</summary>
    public const string Auto = "auto";

    /// <summary>Both sides show the digests of all logs: interval version vectors.</summary>
    public const string Clock = "clock";

    public static IEnumerable<string> Names =>
        Reconcilers.All.Select(method => method.Name).Prepend(Clock).Prepend(Auto);

    /// <summary>The depths that a Merkle tree can have.</summary>
    public static IReadOnlyList<int> MerkleDepths => MerkleReconciler.Depths;

    /// <summary>The share of differing logs above which a method gives up.</summary>
    public double FullThreshold => options.FullSyncPercent / 100.0;

    /// <summary>
    /// The method for a topic; null: both sides show all digests, which is best if one of them has
    /// few.
    /// </summary>
    public IReconciler? For(TopicSnapshot topic, bool isSmall)
    {
        var name = NameFor(topic);
        return name switch
        {
            Auto => isSmall ? null : Reconcilers.Find("rateless"),
            "merkle" => new MerkleReconciler(options.MerkleDepth),
            _ => Reconcilers.Find(name),
        };
    }

    /// <summary>Whether nobody has chosen a method for a topic.</summary>
    public bool IsAuto(TopicSnapshot topic) => NameFor(topic) == Auto;

    private string NameFor(TopicSnapshot topic) => asked
        ?? options.TopicMethods.LastOrDefault(m => m.Topic == topic.Name.ToString())?.Method
        ?? options.Method;
}
