using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>Does what the remedy of a lasting problem says, once all faults have ended.</summary>
internal sealed class Operator(World world)
{
    /// <summary>Most problems end by themselves, and must get the chance to.</summary>
    private static readonly TimeSpan ReactionTime = TimeSpan.FromSeconds(40);

    private static readonly Situation Acted = new("health: an operator followed a remedy");

    private readonly Dictionary<(Instance, string, string?, string?), TimeSpan> _seenAt = [];

    public void ApplyRemedies()
    {
        HashSet<string?> republished = [];
        foreach (var instance in world.AllMachines.Select(m => m.Serving).OfType<Instance>())
        {
            foreach (var problem in world.Health.ProblemsOf(instance))
            {
                var key = (instance, problem.Code, problem.Topic, problem.Subject);
                if (!_seenAt.TryAdd(key, world.Now) && world.Now - _seenAt[key] >= ReactionTime
                    && (problem.Code != NodeProblemCodes.MessagesWithdrawn
                        || (!IsBlocked(problem.Topic) && republished.Add(problem.Topic))))
                {
                    _seenAt[key] = world.Now;
                    instance.Start(() => ApplyRemedyAsync(instance, problem));
                }
            }
        }
    }

    /// <summary>The manual has messages republished on one node, when no copy can be waiting.
    /// </summary>
    private bool IsBlocked(string? topic) => world.AllMachines.Exists(
        machine => machine.Serving is { } instance && world.Health.ProblemsOf(instance).Any(
            problem => problem.Code == NodeProblemCodes.TopicBlocked && problem.Topic == topic));

    private async Task ApplyRemedyAsync(Instance instance, NodeProblem problem)
    {
        if (StartRemedy(instance, problem) is { } remedy)
        {
            var error = await Calls.TryAsync(() => remedy);
            instance.Note($"operator acted on {problem.Code} {problem.Topic}: {error.Result()}");
            world.Ledger.Count(Acted);
        }
    }

    private Task? StartRemedy(Instance instance, NodeProblem problem) => world.Features
        .Select(feature => feature.StartRemedy(instance, problem))
        .FirstOrDefault(remedy => remedy is not null) ?? problem.Code switch
        {
            NodeProblemCodes.ClockInDoubt => Task.FromResult(instance.Node.ConfirmClock()),
            NodeProblemCodes.MessagesWithdrawn =>
                instance.Node.Withdrawn.RepublishAsync(problem.Topic!),
            NodeProblemCodes.TopicBlocked => SkipDestroyedAsync(instance.Node, problem.Topic!),
            NodeProblemCodes.LatestIncomplete => AcceptGapAsync(instance.Node, problem.Topic!),
            NodeProblemCodes.TopicPeerUnconfirmed => instance.Node.Policies.ConfirmAsync(
                new(problem.Topic!), Did.Parse(problem.Subject!)),
            _ => null,
        };

    private static async Task AcceptGapAsync(GossipNode node, string topic)
    {
        var values = await node.OpenLatestAsync(topic);
        await values.SnapshotAsync(acceptGap: true);
    }

    private static async Task SkipDestroyedAsync(GossipNode node, string name)
    {
        var topic = (await node.TopicsAsync()).Single(status => status.Name.Value == name);
        foreach (var blocked in topic.Blocked)
        {
            await node.SkipEntriesAsync(topic.Name, blocked.WaitsFor.Name);
        }
    }
}
