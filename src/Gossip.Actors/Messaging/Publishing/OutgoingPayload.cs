using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>One message on its way through the <see cref="OutgoingPipeline"/>.</summary>
internal sealed class OutgoingPayload(Payload payload, PublishOptions options)
{
    /// <summary>What the node writes.</summary>
    public Payload Payload { get; set; } = payload;

    /// <summary>The options of the call, with the message's own in their place.</summary>
    public PublishOptions Options => options;

    /// <summary>The id that the caller or the node has given it; null if it got none.</summary>
    public string? Id { get; private set; }

    public IdSource IdSource { get; private set; }

    /// <summary>Whether it goes to the <see cref="IScheduleStore"/> and not to its topic.</summary>
    public bool IsDelayed { get; set; }

    /// <summary>Whether it is delayed, but repeats a message that waits or was published.</summary>
    public bool KeepsFirstTime { get; set; }

    /// <summary>Whether a content type was replaced that the caller may have chosen.</summary>
    public bool HadFalseContentType { get; init; }

    /// <summary>An earlier message of the same call that has the same id and content.</summary>
    public OutgoingPayload? Original { get; set; }

    /// <summary>Is set when the message has been found in the store, or committed.</summary>
    public Receipt? Receipt { get; set; }

    public static ImmutableArray<Payload> PayloadsOf(OutgoingPayload[] messages) =>
        ImmutableCollectionsMarshal.AsImmutableArray(Array.ConvertAll(messages, m => m.Payload));

    public void SetId(string id, IdSource source) =>
        (Payload, Id, IdSource) = (Payload.WithMessageId(id), id, source);
}

/// <summary>Who gave a message its id, which decides what a repetition of that id means.</summary>
internal enum IdSource
{
    /// <summary>The message is always written, even if it has a header with an id.</summary>
    None,

    /// <summary>Other content under the same id is refused.</summary>
    Caller,

    /// <summary>The id is derived from a handler's input and from the content.</summary>
    Handler,
}
