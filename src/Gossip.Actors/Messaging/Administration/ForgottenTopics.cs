using System.Collections.Concurrent;

namespace Gossip.Actors.Messaging.Administration;

/// <summary>
/// Remembers the offered topics that this node has not joined by itself: those that its own key
/// founded before it was restored, and those whose name another topic has here. Thread-safe.
/// </summary>
internal sealed class ForgottenTopics(NodeContext node, CarriedTopics topics, NodeFacts facts)
{
    /// <summary>A refused site dials every few seconds. After this time, it has gone.</summary>
    private static readonly TimeSpan SightingLifetime = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<TopicName, Sighting> _seen = new();

    public void Note(OfferedTopic offered, Did holder)
    {
        var now = node.Now.Elapsed;
        _seen.AddOrUpdate(
            offered.Topic.Name,
            _ => new(offered, holder, now, now),
            (_, known) => known.Offered.Topic == offered.Topic
                ? known with { Holder = holder, Last = now }
                : known.Offered.FoundedAt <= offered.FoundedAt ? known
                : new(offered, holder, now, now));
    }

    /// <summary>Returns the topic with this name that this node's key has founded.</summary>
    public OfferedTopic? Find(TopicName name) => _seen.GetValueOrDefault(name)?.Offered;

    /// <summary>The values topics that this node's key has founded.</summary>
    public IEnumerable<ValuesLabel> Values =>
        _seen.Keys.Where(name => name.Owner == node.Self.Did).Select(ValuesLabel.Of)
            .OfType<ValuesLabel>();

    public void Remove(TopicName name) => _seen.TryRemove(name, out _);

    public IEnumerable<NodeProblem> FindProblems() =>
        from seen in _seen.Values
        where !topics.Has(seen.Offered.Topic.Id)
        let isConnected = facts.Connected.Any(peer => peer.Did == seen.Holder)
        where isConnected || node.Now.Elapsed - seen.Last < SightingLifetime
        let problem = topics.Find(seen.Offered.Topic.Name) is { } other
            ? DescribeDuplicate(seen, other, isConnected)
            : DescribeForgotten(seen)
        where problem is not null
        select problem with { Topic = seen.Offered.Topic.Name.Value, Area = ProblemArea.Topic };

    private static NodeProblem DescribeForgotten(Sighting seen)
    {
        var name = seen.Offered.Topic.Name;
        var command = (FleetTopics.SiteOf(name.Value) ?? ValuesLabel.Of(name)?.Site) is { } site
            ? ShellCommand.Format("gossip fleet add", [site, $"{seen.Holder}"])
            : FleetTopics.IsCommon(name.Label) ? "gossip fleet add NAME DID"
            : ShellCommand.Format("gossip topics create", [name.Label]);
        return new(
            NodeProblemCodes.TopicForgotten,
            $"The node {seen.Holder} holds the topic '{name}', which this node's key has founded, "
            + "but which is not in its store. This node was probably restored from a backup.",
            "If that node no longer belongs here, switch it off. Otherwise, take the topic back "
            + $"with: {command}");
    }

    /// <summary>An owner keeps offering the second topic after it has taken the first back.
    /// </summary>
    private NodeProblem? DescribeDuplicate(Sighting seen, TopicRef own, bool isConnected) =>
        !isConnected || node.Now.Elapsed - seen.First < node.Options.Times.CatchUpTimeout
        || facts.HoldingsOf(own.Id)?.Copies.Any(copy => copy.Did == seen.Holder) == true
            ? null
            : new(
                NodeProblemCodes.TopicDuplicated,
                $"The node {seen.Holder} has another topic with the name '{own.Name}', so no "
                + "messages flow between it and this node. Their owner founded the topic twice.",
                "Upgrade the owner, and add the site or invite the node there again. If the first "
                + "topic is out of use, leave it with gossip topics leave.");

    private sealed record Sighting(OfferedTopic Offered, Did Holder, TimeSpan First, TimeSpan Last);
}
