using Gossip.Actors.Entities;

namespace Gossip.Simulation.Scenarios;

/// <summary>An entity whose state shows which events it has applied, and in which order.</summary>
internal sealed class Journal : ReplicatedEntity<JournalLine, JournalLine, JournalText>
{
    protected internal override JournalText Empty { get; } = new("");

    protected internal override Decision Decide(JournalText state, JournalLine command) =>
        Store(command);

    protected internal override JournalText Apply(
        JournalText state, JournalLine change, EventContext context) =>
        new($"{state.Labels}{change.Label}{(context.IsConcurrent ? '|' : ' ')}");
}

[EventName("line")]
internal sealed record JournalLine(string Label);

internal sealed record JournalText(string Labels)
{
    public int Count(string label) => Labels.Split(' ', '|').Count(word => word == label);
}
