using Gossip.Actors;

namespace Gossip.Samples.Manual;

/// <summary>The example of docs/reference/problems.md. AddedProblemTests runs such a source.
/// </summary>
public static class ProblemsPage
{
    public interface IPrinter
    {
        bool HasPaper { get; }

        Task RunAsync();
    }

    public static async Task RunAsync(GossipNode node, IPrinter printer)
    {
        using var source = node.AddProblemSource(() => printer.HasPaper
            ? []
            : [new NodeProblem("printer-empty", "Receipts cannot be printed.", "Add paper.")]);
        await printer.RunAsync();
    }
}
