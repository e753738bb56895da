using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.AspNetCore.SignalR.Reports;

/// <summary>Describes the backplane's problems for the node's list. Thread-safe.</summary>
internal sealed class BackplaneProblems(
    GossipNode node, string topic, TimeProvider time, ILogger logger)
{
    /// <summary>A monitor that asks every half minute sees each loss.</summary>
    private static readonly TimeSpan LossDuration = TimeSpan.FromMinutes(1);

    private volatile Loss? _lastLoss;

    public IEnumerable<NodeProblem> Find()
    {
        if (_lastLoss is { } loss && time.GetElapsedTime(loss.At) < LossDuration)
        {
            yield return Describe(
                SignalRProblemCodes.MessagesLost,
                "SignalR messages expired before they reached this instance, so it has closed the "
                + "connections that may have missed them.",
                "Check the network and the load, or raise the topic's limits in retention.topics.");
        }

        if (NodePeers.LackMemberSettings(node))
        {
            yield return Describe(
                SignalRProblemCodes.NoMembers,
                "The SignalR backplane reaches only cluster members, and this node can have none.",
                "Give all instances the same member-secret-file.");
        }
    }

    public NodeProblem DescribeFailure(PackageJob job, Exception error)
    {
        var problem = Describe(
            SignalRProblemCodes.Failed,
            $"The SignalR backplane has failed to {job.Work}. {error.Message}",
            "Look for the exception in the log.");
        return problem with { Error = error };
    }

    public void ReportLoss(string sender, long messages, int connections)
    {
        logger.MessagesLost(messages, sender, connections);
        _lastLoss = new(time.GetTimestamp());
    }

    private NodeProblem Describe(string code, string message, string remedy) =>
        new(code, message, remedy) { Topic = topic };

    private sealed record Loss(long At);
}
