using Gossip.Actors.Platform.Telemetry;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;

namespace Gossip.Host.Doctor;

/// <summary>Finds checkpoints of entities that wait for the owner or a successor.</summary>
internal static class CheckpointCheck
{
    public const string Name = "checkpoints";

    public static async Task<Finding[]> RunAsync(NodeClient node, CancellationToken stop)
    {
        var all = await node.GetAsync("/checkpoints", ApiJson.Shared.CheckpointsShape, stop);
        return [.. all.Checkpoints.Select(Judge)];
    }

    private static Finding Judge(CheckpointShape checkpoint)
    {
        var name = $"checkpoint {checkpoint.Id} of {checkpoint.Type} in '{checkpoint.Topic}'";
        var accept = ShellCommand.Format(
            "gossip topics accept-checkpoints", [checkpoint.Topic],
            ShellCommand.Option("--from", $"{checkpoint.Author}"));
        return checkpoint switch
        {
            { State: "withdrawn" } => new(
                Name, FindingLevel.Warning,
                $"A fork or a revocation has invalidated {name}, and this node has deleted events "
                + $"that it contains. If you trust {checkpoint.Author}, run on the owner: "
                + $"{accept}"),
            { State: "offered" } => new(
                Name, FindingLevel.Warning,
                $"{checkpoint.Author} has deleted events that exist only in {name}, which was "
                + $"invalidated. If you trust that node, run on the owner: {accept}"),
            { Missing: [] } => new(
                Name, FindingLevel.Ok, $"The owner and all successors have {name}."),
            _ => new(
                Name, FindingLevel.Warning,
                $"Events are kept until {name} is acknowledged by "
                + $"{string.Join(", ", checkpoint.Missing)}. Start, connect or upgrade these "
                + "nodes, or revoke a successor that is gone."),
        };
    }
}
