using Gossip.Actors.Node.Frame.Reports;

namespace Gossip.AspNetCore.Contracts;

/// <summary>A running reader on the dashboard. It has a fault while it is stuck.</summary>
internal sealed record ReaderShape(long Id, string Kind, string Topic, string Name, string? Fault)
    : ConsumerShape
{
    public static ReaderShape Of(ReaderStatus reader) =>
        new(reader.Number, reader.Kind.Noun, reader.Topic.Value, reader.Name, reader.Fault)
        {
            Backlog = reader.Backlog,
        };
}
