using System.Collections.Immutable;
using System.Globalization;
using Akka.Cluster;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// The processes in one Akka cluster, as a member tells them to a member that is not among them. It
/// travels as text, because only Akka's primitive serializer is enabled for it.
/// </summary>
/// <param name="Processes">Each one as <c>ADDRESS#UID</c>, in ordinal order.</param>
internal sealed record ClusterRoster(ImmutableSortedSet<string> Processes)
{
    public static ClusterRoster Of(IEnumerable<Member> members) => Of(members.Select(m =>
        string.Create(CultureInfo.InvariantCulture, $"{m.Address}#{m.UniqueAddress.Uid}")));

    public static ClusterRoster Parse(string text) =>
        Of(text.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    /// <summary>
    /// Whether the other roster is that of another cluster, which this one must give way to. The
    /// larger one stays, or else the one with the lowest address. After a partition that is the
    /// original cluster, because it still lists the earlier processes of the other side.
    /// </summary>
    public bool YieldsTo(ClusterRoster other) =>
        !Processes.IsEmpty && !Processes.Overlaps(other.Processes)
        && (other.Processes.Count > Processes.Count
            || (other.Processes.Count == Processes.Count
                && string.CompareOrdinal(other.Processes.Min, Processes.Min) < 0));

    public override string ToString() => string.Join(' ', Processes);

    private static ClusterRoster Of(IEnumerable<string> processes) =>
        new(processes.ToImmutableSortedSet(StringComparer.Ordinal));
}
