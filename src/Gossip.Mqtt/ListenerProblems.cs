using Gossip.Actors;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt;

/// <summary>Finds what needs attention in a listener, for the node's list of problems.</summary>
internal sealed class ListenerProblems(
    ListenerContext context, AccessControl access, ListenerTopic topic, ClientRegistry clients,
    SessionGate gate)
{
    /// <summary>Only the listener's status has it, so that a shutdown logs no warning.</summary>
    public static NodeProblem NodeStopped => new(
        MqttProblemCodes.Failed,
        "The MQTT listener serves no clients, because its node has stopped.",
        "Look for the cause in the log, and restart the application.");

    public static NodeProblem DescribeFailure(string work, Exception error) => new(
        MqttProblemCodes.Failed,
        $"The MQTT listener failed to {work}: {error.Message}",
        "The listener keeps trying. If this lasts, check the node's store and its topics.")
    {
        Subject = work,
        Error = error,
    };

    /// <summary>Leaves out the failing jobs, which the node lists itself.</summary>
    public IEnumerable<NodeProblem> FindAll() => FindFailures().Concat(FindLimits())
        .Concat(FindSharedWaits())
        .Concat(access.FindProblems())
        .Select(problem => problem with { Topic = topic.Values.Topic });

    private IEnumerable<NodeProblem> FindFailures() =>
        context.Reports.Failures.Select(failure => DescribeFailure(failure.Work, failure.Error));

    private IEnumerable<NodeProblem> FindSharedWaits() =>
        from wait in context.Reports.ListSharedWaits()
        select new NodeProblem(
            MqttProblemCodes.SharedWaiting,
            $"The shared subscription '{wait.Filter}' keeps messages for {wait.Awaited}, because "
            + "no connected member may read them. This can stop its other messages, and cause the "
            + "problem group-stuck although no handler fails.",
            wait.Remedy)
        {
            Subject = $"{wait.Filter} for {wait.Awaited}",
        };

    private IEnumerable<NodeProblem> FindLimits()
    {
        var options = context.Options;
        if (clients.Count >= options.MaxConnections)
        {
            yield return new(
                MqttProblemCodes.Full,
                $"The MQTT listener is at its limit of {options.MaxConnections} clients.",
                "Raise mqtt.connections-max, or connect clients to other nodes.");
        }

        if (!gate.Opened.IsCompleted)
        {
            yield return new(
                MqttProblemCodes.NoSessions,
                "The MQTT listener resumes no sessions yet, because this node is new or restored "
                + "and has not caught up with its peers.",
                "Start the other nodes, and check the connections with: gossip peers");
        }

        if (options.Acks == MqttAcks.Always && !topic.CanGetCopy)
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
