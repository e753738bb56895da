using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>One line of a script that was played, and what came of it.</summary>
internal sealed class Operation(string line)
{
    public string Line => line;

    /// <summary>What is counted when it succeeds.</summary>
    public Occurrence? Kind { get; set; }

    public SimulatedNode? Node { get; set; }

    /// <summary>The node whose rights it changes.</summary>
    public SimulatedNode? Subject { get; set; }

    /// <summary>The name by which later lines refer to its last entry.</summary>
    public string? Label { get; set; }

    /// <summary>The entry that it erases.</summary>
    public Entry? Target { get; set; }

    /// <summary>Whom its node took for the owner at the time.</summary>
    public Did? Owner { get; set; }

    /// <summary>Why it was skipped or declined; null if it was not.</summary>
    public string? Refusal { get; set; }

    /// <summary>The entries that its receipts name.</summary>
    public List<Entry> Entries { get; } = [];
}
