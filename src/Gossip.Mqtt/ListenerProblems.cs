using Gossip.Actors;
using Gossip.Mqtt.Connections;

namespace Gossip.Mqtt;

/// <summary>Finds what needs attention in a listener, for the node's list of problems.</summary>
internal sealed class ListenerProblems(ListenerParts parts)
{
    public IEnumerable<NodeProblem> FindAll() => FindFailures().Concat(FindLimits())
        .Concat(parts.Access.FindProblems())
        .Select(problem => problem with { Topic = parts.Topic.Values.Topic });

    private IEnumerable<NodeProblem> FindFailures() =>
        from failure in parts.Context.Reports.Failures
        select new NodeProblem(
            MqttProblemCodes.Failed,
            $"The MQTT listener failed to {failure.Work}: {failure.Error.Message}",
            "The listener keeps trying. If this lasts, check the node's store and its topics.")
        {
            Subject = failure.Work,
            Error = failure.Error,
        };

    private IEnumerable<NodeProblem> FindLimits()
    {
        var options = parts.Context.Options;
        if (parts.Clients.Count >= options.MaxConnections)
        {
            yield return new(
                MqttProblemCodes.Full,
                $"The MQTT listener is at its limit of {options.MaxConnections} clients.",
                "Raise mqtt.connections-max, or connect clients to other nodes.");
        }

        if (!parts.Gate.Opened.IsCompleted)
        {
            yield return new(
                MqttProblemCodes.NoSessions,
                "The MQTT listener resumes no sessions yet, because this node is new or restored "
                + "and has not caught up with its peers.",
                "Start the other nodes, and check the connections with: gossip peers");
        }

        if (options.Acks == MqttAcks.Always && !parts.Topic.CanGetCopy)
        {
            yield return new(
                MqttProblemCodes.NoPeer,
                "MQTT publishers wait, because acks is 'always' and no connected peer counts as "
                + "a copy.",
                "Start another node that has the topic and a disk, and check the connections "
                + "with: gossip peers");
        }
    }
}
