using System.Collections.Immutable;
using System.Globalization;
using System.Text;

namespace Gossip.Actors.Messaging.Reading.Failures;

/// <summary>Makes the dead letter of a message, and the message of a dead letter.</summary>
internal static class DeadLetterFormat
{
    private const string Prefix = "dead-letter-";
    private const string IdHeader = Prefix + "id";
    private const string TopicHeader = Prefix + "topic";
    private const string AttemptsHeader = Prefix + "attempts";
    private const string ActorHeader = Prefix + "actor";
    private const string OmittedHeader = Prefix + "omitted";
    private const string ErrorHeader = Prefix + "error";
    private const string FirstIdHeader = RepublishedMessage.FirstIdHeader;
    private const string MessageIdHeader = Prefix + Payload.MessageIdHeader;

    /// <summary>A dead letter must stay readable after its message has expired.</summary>
    private const string ExpiresHeader = Prefix + "expires";

    /// <summary>Enough for the type and the message of an exception.</summary>
    private const int ErrorLengthMax = 1000;

    /// <summary>Makes the dead letter that is published to <paramref name="target"/>.</summary>
    public static Payload LetterOf(
        Payload message, MessageFailure failure, TopicName target, int dataBytesMax = int.MaxValue)
    {
        ImmutableArray<KeyValuePair<string, string>> origin =
        [
            new(TopicHeader, failure.Topic.Name.Value),
            .. IfPresent(ActorHeader, failure.Actor),
            new(IdHeader, failure.Id),
            .. IfPresent(AttemptsHeader, failure.Attempts?.ToString(CultureInfo.InvariantCulture)),
            new(ErrorHeader, ErrorFor(target, failure)),
        ];

        // Every node that runs an actor writes the same letter, and the message id hides those
        // copies. In a group, a second letter means a second failure, which must not be hidden.
        var kept = failure.Actor is not null ? CopiedHeadersOf(message) : OwnHeadersOf(message)
            .Concat(Copy(message, Payload.MessageIdHeader, MessageIdHeader));
        kept = kept.Concat(Copy(message, MessageExpiry.Header, ExpiresHeader));
        var firstId = RepublishedMessage.FirstIdOf(message, failure.Topic.Id);
        var letter =
            message with { Headers = [.. kept, .. IfPresent(FirstIdHeader, firstId), .. origin] };

        // Any author could otherwise stop the consumer with a message that leaves no room.
        return letter.Data.Length <= dataBytesMax && FitsEntry(letter)
            ? letter
            : new(default, origin.Add(new(OmittedHeader, "too-large")));
    }

    /// <summary>Returns the message to publish again; null if the letter has no copy.</summary>
    public static Payload? MessageOf(Payload letter, GroupId group)
    {
        ImmutableArray<KeyValuePair<string, string>> own =
            [.. OwnHeadersOf(letter), .. Copy(letter, ExpiresHeader, MessageExpiry.Header)];
        var firstId = letter.HeaderOf(FirstIdHeader) ?? letter.HeaderOf(IdHeader);
        var original = letter with
        {
            Headers = [.. own, .. Copy(letter, MessageIdHeader, Payload.MessageIdHeader)],
        };
        var message = RepublishedMessage.Of(original, firstId!, group);
        var hasCopy = !letter.Data.IsEmpty || !own.IsEmpty;
        return hasCopy && FitsEntry(message) ? message : null;
    }

    /// <summary>Returns the message that a dead letter names; null for any other payload.</summary>
    public static MessageReference? ReferenceIn(Payload letter) =>
        letter.HeaderOf(IdHeader) is { } id ? MessageReference.Parse(id) : null;

    /// <summary>Returns that message, and its original if a retry has published it again.</summary>
    public static IEnumerable<MessageReference> OriginalsOf(Payload letter) =>
        new[] { ReferenceIn(letter), MessageReference.Parse(letter.HeaderOf(FirstIdHeader) ?? "") }
            .OfType<MessageReference>().Distinct();

    /// <summary>
    /// Whether a message of a topic is a dead letter. One that was published to its original topic
    /// again, with all its headers, is an ordinary message there.
    /// </summary>
    public static bool IsLetterIn(TopicName topic, Payload message) =>
        message.HeaderOf(TopicHeader) is { } source && source != topic.Value;

    public static bool IsLetterOf(TopicName source, Payload message) =>
        message.HeaderOf(TopicHeader) == source.Value;

    public static GroupDeadLetter Describe(
        MessageReference id, Message<ReadOnlyMemory<byte>> letter)
    {
        _ = int.TryParse(
            letter.Headers.GetValueOrDefault(AttemptsHeader), CultureInfo.InvariantCulture,
            out var attempts);
        return new(
            id.ToString(), letter.Headers.GetValueOrDefault(ErrorHeader, ""), attempts, letter);
    }

    /// <summary>Returns what a dead letter says about the failure.</summary>
    public static (int? Attempts, string? Error) FailureIn(Payload letter) => (
        int.TryParse(letter.HeaderOf(AttemptsHeader), CultureInfo.InvariantCulture, out var count)
            ? count
            : null,
        letter.HeaderOf(ErrorHeader));

    /// <summary>Returns when the message of a dead letter expires, or null.</summary>
    public static DateTimeOffset? ExpiryOf(Payload letter) =>
        MessageExpiry.Parse(letter.HeaderOf(ExpiresHeader));

    /// <summary>
    /// The text of an error may contain secrets. It goes only to a group's dead-letter topic, which
    /// nodes share only with those who may work in the group. Any other topic gets just the type.
    /// </summary>
    private static string ErrorFor(TopicName target, MessageFailure failure)
    {
        var error = GroupId.SourceOf(target) is null ? failure.ErrorType : failure.Error;

        // The round trip replaces half a surrogate pair, which a header must not contain.
        return Encoding.UTF8.GetString(
            Encoding.UTF8.GetBytes(error[..Math.Min(error.Length, ErrorLengthMax)]));
    }

    /// <summary>
    /// A copy must not look like an event of an entity, which would hold back retention.
    /// </summary>
    private static IEnumerable<KeyValuePair<string, string>> CopiedHeadersOf(Payload payload) =>
        payload.Headers.Where(header => header.Key is not (Payload.EntityHeader
            or Payload.CheckpointHeader or Payload.CheckpointPartHeader or MessageExpiry.Header)
            && !header.Key.StartsWith(Prefix, StringComparison.Ordinal));

    private static IEnumerable<KeyValuePair<string, string>> OwnHeadersOf(Payload payload) =>
        CopiedHeadersOf(payload).Where(header => header.Key != Payload.MessageIdHeader);

    private static KeyValuePair<string, string>[] IfPresent(string name, string? value) =>
        value is null ? [] : [new(name, value)];

    private static IEnumerable<KeyValuePair<string, string>> Copy(
        Payload payload, string name, string newName) => payload.Headers
        .Where(header => header.Key == name)
        .Select(header => KeyValuePair.Create(newName, header.Value));

    private static bool FitsEntry(Payload payload) =>
        default(PayloadListSize).With([payload]).FitsEntry;
}
