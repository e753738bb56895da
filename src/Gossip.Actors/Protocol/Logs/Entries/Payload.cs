using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// The bytes a user published, with optional headers (content type, trace context).
/// </summary>
public sealed record Payload(
    ReadOnlyMemory<byte> Data,
    ImmutableArray<KeyValuePair<string, string>> Headers)
{
    /// <summary>Marks the manifest or a part of a checkpoint of entities.</summary>
    internal const string CheckpointHeader = "checkpoint";

    /// <summary>Names the entity whose state is in a part of a checkpoint.</summary>
    internal const string CheckpointPartHeader = "checkpoint-of";

    /// <summary>Marks the events of an entity.</summary>
    internal const string EntityHeader = "entity";

    /// <summary>Holds the subject of a message; see <see cref="SubjectPattern"/>.</summary>
    internal const string SubjectHeader = "subject";

    /// <summary>Holds the id by which a publisher identifies a message.</summary>
    internal const string MessageIdHeader = "message-id";

    /// <summary>Holds the time of a delayed message until it is published, like an expiry.
    /// </summary>
    internal const string DueHeader = "gossip-due";

    /// <summary>Holds the key of a delayed message until it is published.</summary>
    internal const string DelayKeyHeader = "gossip-delay-key";

    /// <summary>Names the withdrawn message of which this one is a copy.</summary>
    internal const string OriginalHeader = "gossip-original";

    /// <summary>The first header of the W3C Trace Context.</summary>
    internal const string TraceParent = "traceparent";

    /// <summary>The second header of the W3C Trace Context.</summary>
    internal const string TraceState = "tracestate";

    /// <summary>Takes the place of an erased message in an entry that still has others.</summary>
    internal static readonly Payload Erased = new(ReadOnlyMemory<byte>.Empty);

    public Payload(ReadOnlyMemory<byte> data)
        : this(data, [])
    {
    }

    internal bool IsErased => ReferenceEquals(this, Erased);

    /// <summary>Returns the first value of a header; null if there is none.</summary>
    internal string? HeaderOf(string name)
    {
        foreach (var header in Headers)
        {
            if (header.Key == name)
            {
                return header.Value;
            }
        }

        return null;
    }

    /// <summary>Replaces an id that was copied with the headers of another message.</summary>
    internal Payload WithMessageId(string id) =>
        this with { Headers = WithoutMessageId().Headers.Add(new(MessageIdHeader, id)) };

    internal Payload WithoutMessageId() =>
        this with { Headers = Headers.RemoveAll(header => header.Key == MessageIdHeader) };
}
