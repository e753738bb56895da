using System.Collections.Immutable;
using Gossip.Actors.Entities;

namespace Gossip.NodeSimulation;

/// <summary>An entity whose state shows every event, with its place and its context.</summary>
internal sealed class Notebook(EntitiesFeature feature)
    : ReplicatedEntity<Notebook.Request, Notebook.Appended, Notebook.Page>
{
    protected internal override Page Empty { get; } = new([]);

    protected internal override Decision Decide(Page state, Request command) =>
        command.Append is { } marker ? Store(new Appended(marker)) : Reply(state);

    protected internal override Page Apply(Page state, Appended change, EventContext context) =>
        new(state.Lines.Add(new(change.Marker, context.IsConcurrent)));

    protected internal override Task OnStoredAsync(
        StoredEvent<Appended, Page> stored, CancellationToken stop)
    {
        feature.Events.RecordEffect(stored.Event.Marker, stored.Key);
        return Task.CompletedTask;
    }

    /// <summary>Without a marker to append, the command only reads.</summary>
    public sealed record Request(string? Append = null);

    [EventName("appended")]
    public sealed record Appended(string Marker);

    public sealed record Line(string Marker, bool IsConcurrent);

    public sealed record Page(ImmutableList<Line> Lines)
    {
        public List<string> ListMarkers() => [.. Lines.Select(line => line.Marker)];

        public override string ToString() =>
            $"[{string.Join(' ', Lines.Select(l => l.IsConcurrent ? $"|{l.Marker}" : l.Marker))}]";
    }
}
