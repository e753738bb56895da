using Gossip.Actors.Entities;

namespace Gossip.Simulation.Scenarios;

/// <summary>An entity with every data type, and a text that depends on the order.</summary>
internal class Notebook : ReplicatedEntity<Note, Note, Notes>
{
    protected internal override string TypeName => nameof(Notebook);

    protected internal override Notes Empty { get; } = new(
        "", new(""), LastWriterWinsMap.Empty<string, long>(), MultiValueRegister.Empty<string>(),
        ObservedRemoveSet.Empty<string>(), default);

    public static Note Draw(Random random) =>
        new($"{(char)('a' + random.Next(3))}", IsRemoved: random.Next(3) == 0);

    protected internal override Decision Decide(Notes state, Note command) => Store(command);

    protected internal override Notes Apply(Notes state, Note change, EventContext context)
    {
        var (word, isRemoved) = change;
        return new(
            state.Order + (context.IsConcurrent ? word.ToUpperInvariant() : word),
            state.Last.Set(word, context),
            isRemoved ? state.Slots.Remove(word) : state.Slots.Set(word, context.Id.Seq, context),
            isRemoved ? state.Newest.Clear(context) : state.Newest.Set(word, context),
            isRemoved ? state.Words.Remove(word, context) : state.Words.Add(word, context),
            state.Sum.Add(isRemoved ? -1 : 1));
    }
}

/// <summary>Adds a word, or removes it.</summary>
[EventName("note")]
internal sealed record Note(string Word, bool IsRemoved = false);

internal sealed record Notes(
    string Order, LastWriterWinsRegister<string> Last, LastWriterWinsMap<string, long> Slots,
    MultiValueRegister<string> Newest, ObservedRemoveSet<string> Words, Counter Sum);
