using Gossip.Actors;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Finds the members of a shared subscription that its consumer group does not show: persistent
/// sessions that are offline, and workers that have fallen silent. A message that only they could
/// read is then kept instead of dropped. Thread-safe.
/// </summary>
internal sealed class AbsentMembers(
    ListenerContext context, SessionDirectory directory, ClientRegistry clients,
    AccessControl access, IrreversibleSteps steps, SilentWorkers silent) : IAbsentMembers
{
    private readonly string _self = context.Node.Did.ToString();

    public bool AreKnown() => directory.IsLoaded && steps.AreAllowed();

    public IReadOnlyList<GroupWorkerStatus> AddSilent(
        IReadOnlyList<GroupWorkerStatus> listed, string group, string name)
    {
        var all = silent.AddTo(listed, group);
        return all.Count > listed.Count && access.CouldAnyoneRead(name) ? all : listed;
    }

    public IEnumerable<string> ListNodesOfReaders(string filter, Publication message) =>
        ListReaders(filter, message).Select(FindOtherNode).OfType<string>();

    // A record stays open for a moment after its client has left, so only the node that has the
    // connection can tell whether the client has been asked.
    public ClientKey? FindReader(string filter, Publication message, Func<string, bool> isAsked) =>
        ListReaders(filter, message)
            .FirstOrDefault(record => FindOtherNode(record) is not { } node || !isAsked(node))
            ?.Client;

    /// <summary>Nothing with QoS 0 is kept for an absent client.</summary>
    private IEnumerable<SessionRecord> ListReaders(string filter, Publication message) =>
        message.Qos == 0
            ? []
            : directory.Sharing.Where(record =>
                record.Subscriptions.Any(own => own.Filter == filter && own.Qos > 0)
                && CouldRead(record, filter, message.Name));

    /// <summary>A client that resumes with fewer rights keeps a subscription without joining it.
    /// </summary>
    private bool CouldRead(SessionRecord record, string filter, string name) =>
        clients.Find(record.Client)?.Session is { } session && !record.Supersedes(session.Record)
            ? session.Terms.MaySubscribe(filter) && session.Terms.Reading.Allows(name)
            : access.CouldRead(record.Client, name);

    /// <summary>Returns the node that has a record's connection, unless that is this one.</summary>
    private string? FindOtherNode(SessionRecord record) =>
        record.DisconnectedAt is null && record.Author != _self ? record.Author : null;
}
