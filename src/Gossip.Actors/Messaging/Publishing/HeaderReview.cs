using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Looks at the headers that have a meaning for the node, however a publisher has set them. It
/// removes empty keys and ids, and warns of other probable mistakes. It refuses nothing, because
/// programs may have used these names for their own purposes. Thread-safe.
/// </summary>
internal sealed class HeaderReview(ILogger logger)
{
    public const string ReusedTimerWarning =
        "A delayed message has the id of an earlier one, so it counts as a retry and sets no new "
        + "time. To reset a timer, or to set it again, use a DelayKey instead of a message id.";

    /// <summary>With it, a publisher could hide a message from all but one group.</summary>
    private const string RetryCheckHeader = "dead-letter-retry-check";

    private const string RetryCheckWarning =
        $"The header '{RetryCheckHeader}' is reserved for the node, so it is left out.";

    private static readonly string[] Reserved =
        [Payload.SubjectHeader, Buckets.KeyHeader, Payload.MessageIdHeader];

    /// <summary>Warnings contain no input, so a topic can have only a few.</summary>
    private readonly ConcurrentDictionary<(TopicName, string), bool> _logged = new();

    public void Apply(TopicRef topic, OutgoingPayload message)
    {
        if (message.HadFalseContentType)
        {
            Warn(topic.Name, ContentTypeCorrection.Warning, message.Options);
        }

        message.Payload = Apply(topic, message.Payload, message.Options);
    }

    /// <summary>Returns the payload to write: the same one if it has not changed.</summary>
    public Payload Apply(TopicRef topic, Payload payload, PublishOptions options)
    {
        if (payload.HeaderOf(RetryCheckHeader) is not null)
        {
            Warn(topic.Name, RetryCheckWarning, options);
            payload = payload with
            {
                Headers = payload.Headers.RemoveAll(header => header.Key == RetryCheckHeader),
            };
        }

        // Messages that pass on the id of an occurrence would be taken for copies of each other.
        // An imported copy of a withdrawn occurrence is that occurrence, and keeps its id.
        if (options.MessageId is null && OccurrenceId.Of(payload) is not null
            && !WithdrawnCopy.IsCopy(payload, topic.Id))
        {
            payload = payload.WithoutMessageId();
        }

        var hasEmpty = false;
        foreach (var header in payload.Headers)
        {
            hasEmpty |= IsEmptyKey(header);
            if (WarningAbout(header, options) is { } warning)
            {
                Warn(topic.Name, warning, options);
            }
        }

        return hasEmpty ? WithoutEmptyKeys(payload, options.PartitionKey) : payload;
    }

    /// <summary>Adds the current trace, and warns if its baggage does not fit.</summary>
    public ImmutableArray<Payload> AddTrace(
        TopicName topic, ImmutableArray<Payload> payloads, PublishOptions options)
    {
        var stamped = MessageTracing.Stamp(payloads, out var losesBaggage);
        if (losesBaggage)
        {
            Warn(topic, MessageBaggage.LossWarning, options);
        }

        return stamped;
    }

    /// <summary>Tells the caller every time, and the log once for each topic.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="warning">One of a few fixed texts.</param>
    /// <param name="options">The options of the call.</param>
    /// <param name="messageId">The id of a stored message that shows the mistake.</param>
    public void Warn(
        TopicName topic, string warning, PublishOptions options, string? messageId = null)
    {
        options.OnWarning?.Invoke(warning);
        if (_logged.TryAdd((topic, warning), true))
        {
            logger.PublishWarning(
                topic, messageId is null ? warning : $"{warning} See message {messageId}.");
        }
    }

    /// <summary>
    /// Messages with an empty key or id would all share one bucket, and those with an empty id
    /// would hide each other. Only the publisher can correct that: workers of all releases must
    /// find the same bucket for what is stored.
    /// </summary>
    private static bool IsEmptyKey(KeyValuePair<string, string> header) =>
        header is { Value: "", Key: Buckets.KeyHeader or Payload.MessageIdHeader };

    private static Payload WithoutEmptyKeys(Payload payload, string? keyOfCall)
    {
        payload = payload with { Headers = payload.Headers.RemoveAll(IsEmptyKey) };
        return string.IsNullOrEmpty(keyOfCall) || payload.HeaderOf(Buckets.KeyHeader) is not null
            ? payload
            : payload with { Headers = payload.Headers.Add(new(Buckets.KeyHeader, keyOfCall)) };
    }

    private static string? WarningAbout(
        KeyValuePair<string, string> header, PublishOptions options)
    {
        if (IsEmptyKey(header))
        {
            return $"The {header.Key} of a message is empty, so it is left out.";
        }

        if (header.Key is MessageExpiry.Header or Payload.DueHeader
            && MessageExpiry.Parse(header.Value) is null)
        {
            return $"The header '{header.Key}' of a message is not a time in Unix "
                + "milliseconds, so it has no effect.";
        }

        // The subject of the call has been checked already.
        if (header.Key == Payload.SubjectHeader && header.Value != options.Subject
            && SubjectPattern.RefusalOf(header.Value, isPattern: false) is not null)
        {
            return "The header 'subject' of a message is not a valid subject, so subject patterns "
                + "may not select it. A subject consists of tokens that are separated by dots, has "
                + $"at most {SubjectPattern.BytesMax} bytes, and contains no white space, * or >.";
        }

        foreach (var name in Reserved)
        {
            if (header.Key != name && PayloadFilter.IsSpellingOf(header.Key, name))
            {
                return $"The name of a header differs from '{name}' only in case or white space. "
                    + "The node treats it as an ordinary header.";
            }
        }

        return null;
    }
}
