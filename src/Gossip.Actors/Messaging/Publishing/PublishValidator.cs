namespace Gossip.Actors.Messaging.Publishing;

/// <summary>Checks the arguments of a publish call, before it waits for anything.</summary>
internal static class PublishValidator
{
    /// <exception cref="GossipException">
    /// payloads-none, payload-header-invalid, payload-too-large, payloads-too-many.
    /// </exception>
    public static void Check(ReadOnlySpan<Payload> payloads, GossipLimitOptions sizes)
    {
        if (payloads.IsEmpty)
        {
            throw new GossipException("payloads-none", "Publish at least one message.");
        }

        CheckEach(payloads, sizes);
        CheckFit(payloads);
    }

    /// <exception cref="GossipException">payload-header-invalid, payload-too-large.</exception>
    public static void CheckEach(ReadOnlySpan<Payload> payloads, GossipLimitOptions sizes)
    {
        for (var i = 0; i < payloads.Length; i++)
        {
            var headers = payloads[i].Headers;
            if (!headers.All(h => PublishKey.IsText(h.Key) && PublishKey.IsText(h.Value)))
            {
                throw new GossipException(
                    "payload-header-invalid",
                    $"A header of message {i} is not valid Unicode, because it contains half of a "
                    + "surrogate pair. Truncate text only between characters, or put binary data "
                    + "in the message body.");
            }

            if (payloads[i].Data.Length > sizes.PayloadBytesMax)
            {
                throw new GossipException(
                    "payload-too-large",
                    $"Message {i} has {payloads[i].Data.Length} bytes, but the limit is "
                    + $"{sizes.PayloadBytesMax} (sizes.payload-bytes-max). Store the content "
                    + "elsewhere and publish a reference to it.");
            }
        }
    }

    /// <exception cref="GossipException">payloads-too-many.</exception>
    public static void CheckFit(ReadOnlySpan<Payload> payloads)
    {
        if (!default(PayloadListSize).With(payloads).FitsEntry)
        {
            throw new GossipException(
                "payloads-too-many",
                "The messages of one call share one entry, which holds at most "
                + $"{ProtocolLimits.PayloadsPerEntryMax} messages and "
                + $"{ProtocolLimits.PayloadListBytesMax} bytes including headers. Use several "
                + "calls.");
        }
    }

    /// <exception cref="GossipException">topic-reserved.</exception>
    public static void Check(TopicName topic, bool writesSchedules = false)
    {
        if (!writesSchedules && CompanionTopics.SourceOfSchedules(topic) is not null)
        {
            throw new GossipException(
                "topic-reserved",
                $"'{topic}' is reserved for the delayed messages of another topic. Publish to that "
                + "topic with a delay.");
        }

        if (CompanionTopics.SourceOfRequests(topic) is not null)
        {
            throw new GossipException(
                "topic-reserved",
                $"'{topic}' is reserved for the requests of another topic. Send a request to that "
                + "topic.");
        }

        if (topic == SystemTopic.Trust)
        {
            throw new GossipException(
                "topic-reserved",
                $"'{topic}' is reserved for attestations. Use AttestAsync or gossip trust add.");
        }
    }

    /// <exception cref="GossipException">
    /// acks-timeout-invalid, delay-invalid, message-id-invalid, subject-invalid, ttl-invalid.
    /// </exception>
    public static void Check(PublishOptions options, int messages = 1)
    {
        if (options.DelayKey is not null && messages > 1)
        {
            throw new GossipException(
                "delay-invalid",
                "A call with a delay key can have only one message, because each would replace "
                + "the one before it. Give each message its own key.");
        }

        if (options.Delay == Timeout.InfiniteTimeSpan || options.Delay == TimeSpan.MaxValue)
        {
            throw new GossipException(
                "delay-invalid",
                "A delay cannot be infinite. To stop a timer, cancel it with CancelDelayedAsync.");
        }

        if (options.MessageId is { } id && !PublishKey.IsValid(id))
        {
            throw new GossipException(
                "message-id-invalid",
                $"A message id must have 1 to {PublishKey.BytesMax} bytes of UTF-8.");
        }

        if (options.DelayKey is { } key && !PublishKey.IsValid(key))
        {
            throw new GossipException(
                "delay-invalid",
                $"A delay key must have 1 to {PublishKey.BytesMax} bytes of UTF-8.");
        }

        if (options.Subject is { } subject
            && SubjectPattern.RefusalOf(subject, isPattern: false) is { } refusal)
        {
            throw new GossipException("subject-invalid", refusal);
        }

        if (options is { HasDelay: true, Key: not null })
        {
            throw new GossipException(
                "delay-invalid",
                "A delayed message cannot have a publish key, because another node may publish it. "
                + "Use a message id instead.");
        }

        if (options.TimeToLive <= TimeSpan.Zero)
        {
            throw new GossipException(
                "ttl-invalid",
                $"The time to live must be positive, not {options.TimeToLive}. Leave it out for a "
                + "message that never expires.");
        }

        if (options.AcksTimeout is { } timeout
            && (timeout < GossipTimeoutOptions.Shortest || timeout > GossipTimeoutOptions.Longest))
        {
            throw new GossipException(
                "acks-timeout-invalid",
                $"acks-timeout must be from {GossipTimeoutOptions.Shortest} to "
                + $"{GossipTimeoutOptions.Longest}, not {timeout}.");
        }
    }
}
