using Gossip.Actors;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;

namespace Gossip.Mqtt.Upkeep;

/// <summary>Keeps a shared message whose only readers are out of reach. Thread-safe.</summary>
internal sealed class AbsentMembers(
    ListenerContext context, SessionDirectory directory, AccessControl access,
    IrreversibleSteps steps, SilentWorkers silent) : IAbsentMembers
{
    public bool AreKnown() => directory.IsLoaded && steps.AreAllowed();

    public List<GroupWorkerStatus> AddSilent(
        IReadOnlyList<GroupWorkerStatus> listed, string group) => silent.AddTo(listed, group);

    public bool MustWait(
        string filter, Publication message, SharedMembers? members, Func<string, bool> isAsked)
    {
        // Nothing with QoS 0 is kept for an absent client.
        if (message.Qos == 0 || directory.Sharing.FirstOrDefault(IsReader) is not { } reader)
        {
            return false;
        }

        context.Reports.ReportSharedWaiting(filter, message.Name, reader.Client);
        return true;

        // A record stays open for a moment after its client has left, so only the node that has
        // the connection can tell whether the client has been asked.
        bool IsReader(SessionRecord record) =>
            record.Subscriptions.Any(own => own.Filter == filter && own.Qos > 0)
            && !IsAskedElsewhere(record)
            && members?.Bars(record.Client, message.Name) != true
            && access.CouldRead(record.Client, message.Name);

        bool IsAskedElsewhere(SessionRecord record) => record.Listener != context.Id
            && record is { DisconnectedAt: null, Author: { } node } && isAsked(node);
    }
}
