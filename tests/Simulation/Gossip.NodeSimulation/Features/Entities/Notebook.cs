using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Entities;

namespace Gossip.NodeSimulation;

/// <summary>An entity whose state shows every event, with its place and its context.</summary>
internal sealed class Notebook(EntitiesFeature feature, Instance instance)
    : ReplicatedEntity<Notebook.Request, Notebook.Change, Notebook.Page>
{
    protected internal override Page Empty { get; } = new([], 0, 0, IsClosed: false);

    protected internal override Decision Decide(Page state, Request command)
    {
        if (command.Line is not { } line)
        {
            return command.Tick is { } tick ? Store(tick) : Reply(state);
        }

        feature.Events.RecordDecision(line.Marker, state);
        return Store(command.Tick!, line with { DecidedAt = instance.Process.Clock.GetUtcNow() });
    }

    protected internal override Page Apply(Page state, Change change, EventContext context) =>
        change switch
        {
            Ticked tick => state with
            {
                Ticks = state.Ticks + 1,
                Digest = unchecked((state.Digest * 31) + tick.Number),
            },
            Appended { IsInvalid: false } line => state with
            {
                Lines = state.Lines.Add(CreateLine(state, line, context)),
                IsClosed = line.Closes,
            },
            _ => throw new GossipException(GossipErrorCodes.CommandRefused, "The line is invalid."),
        };

    protected internal override bool IsDeleted(Page state) => state.IsClosed;

    protected internal override Task OnStoredAsync(
        StoredEvent<Change, Page> stored, CancellationToken stop)
    {
        feature.Effects.Perform(instance, stored);
        return Task.CompletedTask;
    }

    private static Line CreateLine(Page state, Appended line, EventContext context) => new(
        line.Marker, context.IsConcurrent, line.NeedsId ? context.Id : null,
        state.Lines.Count(earlier => earlier.Id is { } id && context.Saw(id)));

    /// <summary>A line comes with a tick. Without either, the command only reads.</summary>
    public sealed record Request(Ticked? Tick = null, Appended? Line = null);

    public abstract record Change;

    /// <summary>It leaves the state small, so an entity can have very many.</summary>
    [EventName("ticked")]
    public sealed record Ticked(int Number) : Change;

    /// <summary>Commands can share a commit only if their lines need no id.</summary>
    [EventName("appended")]
    public sealed record Appended(string Marker, bool NeedsId, bool Closes, bool IsInvalid)
        : Change
    {
        /// <summary>It differs if a command is retried on another node.</summary>
        public DateTimeOffset DecidedAt { get; init; }
    }

    public sealed record Line(string Marker, bool IsConcurrent, EventId? Id, int LinesSeen);

    public sealed record Page(ImmutableList<Line> Lines, int Ticks, int Digest, bool IsClosed)
    {
        public List<string> ListMarkers() => [.. Lines.Select(line => line.Marker)];

        public bool Matches(Page other) =>
            Lines.SequenceEqual(other.Lines) && (Ticks, Digest) == (other.Ticks, other.Digest);

        public override string ToString() =>
            $"[{string.Join(' ', Lines.Select(l => l.IsConcurrent ? $"|{l.Marker}" : l.Marker))}]"
            + $" with {Ticks} ticks ({Digest})";
    }
}
