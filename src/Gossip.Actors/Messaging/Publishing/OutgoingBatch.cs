using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>The serialized and validated messages of one publish call, in their order.</summary>
/// <param name="Messages">The later steps of the pipeline change them in place.</param>
/// <param name="Options">The options of the call.</param>
/// <param name="Handler">The running handler of a consumer group, which derives ids.</param>
internal readonly record struct OutgoingBatch(
    OutgoingPayload[] Messages, PublishOptions Options, HandlerMessageIds? Handler = null)
{
    public bool HasIds => Array.Exists(Messages, message => message.IdSource != IdSource.None);

    /// <summary>
    /// If an early push is lost here, a retry cannot find its id, and would store a second copy.
    /// </summary>
    public bool AllowsEarlyPush =>
        Options is { Acks.PeerCount: > 0, ForbidsEarlyPush: false, Key: null } && !HasIds;

    /// <summary>Whether it is one message that only has to be committed.</summary>
    public bool FitsFastPath =>
        Messages is [{ IdSource: IdSource.None }] && Options is { Key: null, Acks.PeerCount: 0 };

    /// <summary>Creates a batch of payloads that need no validation, or have had it.</summary>
    public static OutgoingBatch Of(ImmutableArray<Payload> payloads, PublishOptions options)
    {
        var messages = new OutgoingPayload[payloads.Length];
        for (var i = 0; i < messages.Length; i++)
        {
            messages[i] = new(payloads[i], options);
        }

        return new(messages, options);
    }
}
