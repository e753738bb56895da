namespace Gossip.Actors.Features.Requests;

/// <summary>What a responder selects requests by.</summary>
/// <param name="Type">The name of the message type; null for text, bytes and plain JSON.</param>
/// <param name="Subject">The subject, if there is one.</param>
internal readonly record struct RequestKind(string? Type, string? Subject)
{
    private const string TypeHeader = "type";

    public static RequestKind OfRequest(Payload request) =>
        new(MessageTypes.NameOf(request), request.HeaderOf(Payload.SubjectHeader));

    /// <summary>Reads the content of a probe, or of an answer to it.</summary>
    public static RequestKind OfProbe(Payload probe) =>
        new(probe.HeaderOf(TypeHeader), probe.HeaderOf(Payload.SubjectHeader));

    public Payload ToProbe() => new(
        default,
        [
            .. Type is null ? [] : new[] { KeyValuePair.Create(TypeHeader, Type) },
            .. Subject is null ? [] : new[] { KeyValuePair.Create(Payload.SubjectHeader, Subject) },
        ]);

    public override string ToString() =>
        (Type is null ? "requests that name no type" : $"requests of type '{Type}'")
        + (Subject is null ? "" : $" with the subject '{Subject}'");
}
