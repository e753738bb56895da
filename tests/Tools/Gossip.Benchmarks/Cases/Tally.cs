using Gossip.Actors.Entities;

namespace Gossip.Benchmarks.Cases;

/// <summary>An entity that sums numbers, and counts how often it applies an event.</summary>
internal sealed class Tally : ReplicatedEntity<int, Tally.Added, long>
{
    public long Applied { get; private set; }

    protected internal override long Empty => 0;

    protected internal override Decision Decide(long state, int command) =>
        command == 0 ? Reply(state) : Store(new Added(command));

    protected internal override long Apply(long state, Added change, EventContext context)
    {
        Applied++;
        return state + change.Number;
    }

    [EventName("added")]
    internal sealed record Added(int Number);
}
