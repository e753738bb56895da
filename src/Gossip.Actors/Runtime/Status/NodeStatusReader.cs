using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;

namespace Gossip.Actors.Runtime;

/// <summary>Composes the status of the node from the latest reports of its parts.</summary>
internal sealed class NodeStatusReader(
    NodeContext node, IEntryStore store, DuplicateIdentityWrites foreignWrites,
    PeerProblems peerProblems, ReaderWatch readerWatch, NodeReadModel readModel,
    CarriedTopics topics, NodeReadiness readiness, IListener? listener, Func<bool> isClusterMember,
    Func<IEnumerable<KeyValuePair<string, long>>> otherCounters, TopicActors actors,
    GroupDirectory groups, FleetWatch fleet, LatestTopics latest)
{
    /// <summary>Anyone can cause one, and people read the list.</summary>
    private const int PeerWarningsMax = 10;

    /// <summary>Unlike a whole status, these do not count as a report of readiness.</summary>
    public IEnumerable<string> CounterNames =>
        readModel.Counters.AddRange(otherCounters()).Keys;

    /// <summary>Describes the delayed messages that cannot be published.</summary>
    public Func<IEnumerable<string>> ScheduleProblems { get; set; } = () => [];

    public NodeStatus Read()
    {
        var shown = readModel;
        return new(
            node.Self.Did,
            node.Options.Network,
            node.Self.ListenAddress.Length > 0 ? node.Self.ListenAddress : null,
            store.Description,
            (long)node.Now.Elapsed.TotalMilliseconds,
            shown.PeersConnected,
            readiness.Known,
            shown.Unreachable,
            [.. shown.Latest<StatusView.Twins>()?.All ?? [], .. foreignWrites.Seen],
            shown.Counters.AddRange(otherCounters()),
            shown.Refusals)
        {
            ForgettingSuspended = shown.Latest<StatusView.Stored>()?.Suspended,
            Cluster = isClusterMember() ? shown.Latest<StatusView.Cluster>()?.Own ?? "none" : "off",
            Name = node.Options.NodeName,
            Region = node.Options.Region,
            AccessWarnings =
                [.. AccessWarnings.Of(topics, shown).Distinct().Order(StringComparer.Ordinal)],
            PeerWarnings =
            [
                .. peerProblems.Current(shown.Peers).Where(problem => problem.IsFault)
                    .Take(PeerWarningsMax).Select(problem => $"{problem}"),
            ],
            TopicWarnings = readiness.TopicWarnings.AddRange(latest.Statuses
                .Select(topic => topic.Problem).Prepend(fleet.Warning).OfType<string>()
                .Concat(ScheduleProblems())),
            NotListening = (listener as LateListener)?.Fault,
            ConsumerFault = ConsumerFault(),
            AbsentActors = [.. actors.Stored.Absent],
        };
    }

    private string? ConsumerFault()
    {
        var readers = readerWatch.Faults;
        var stalls = ReaderWatch.Shorten(groups.Faults, "problems hold up consumer groups");
        var faults = string.Join(
            ' ', readers.Prepend(actors.Fault).OfType<string>().Concat(stalls));
        return faults.Length > 0 ? faults : null;
    }
}
