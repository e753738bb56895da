using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Doctor;

/// <summary>Finds quotas that the node cannot keep, and topics that grow for ever.</summary>
internal static class RetentionCheck
{
    private const string Name = "retention";

    /// <summary>Returns nothing when no node runs on the data directory.</summary>
    public static async Task<Finding[]> RunAsync(string? directory, CancellationToken stop)
    {
        try
        {
            using var node = NodeCheck.Connect(directory);
            return node is null
                ? []
                : [.. (await node.GetAsync("/retention", ApiJson.Shared.RetentionShape, stop))
                    .Warnings.Select(warning => Warn(warning.Text))];
        }
        catch (CommandException e)
        {
            return e.ExitCode == ExitCode.Unreachable
                ? []
                : [Warn($"Retention could not be checked: {e.Message}")];
        }
    }

    private static Finding Warn(string text) => new(Name, FindingLevel.Warning, text);
}
