using Gossip.Actors.Protocol;

namespace Gossip.Actors;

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
            throw new GossipException("payloads-none", "Publish at least one payload.");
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
                    $"Payload {i}: a header's name and value are Unicode text; half a surrogate "
                    + "pair is none. Cut text between characters, or put bytes into the payload.");
            }

            if (payloads[i].Data.Length > sizes.PayloadBytesMax)
            {
                throw new GossipException(
                    "payload-too-large",
                    $"Payload {i} has {payloads[i].Data.Length} bytes; at most "
                    + $"{sizes.PayloadBytesMax} (payload-bytes-max). Publish a reference instead.");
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
                "The payloads of one call share one entry: at most "
                + $"{ProtocolLimits.PayloadsPerEntryMax} and {ProtocolLimits.PayloadListBytesMax} "
                + "bytes with their headers. Use several calls.");
        }
    }

    /// <exception cref="GossipException">topic-reserved.</exception>
    public static void Check(TopicName topic)
    {
        if (topic == SystemTopic.Trust)
        {
            throw new GossipException(
                "topic-reserved",
                $"'{topic}' holds attestations and nothing else: use AttestAsync, or gossip trust "
                + "add.");
        }
    }

    /// <exception cref="GossipException">acks-timeout-invalid.</exception>
    public static void Check(PublishOptions options)
    {
        if (options.AcksTimeout is { } timeout
            && (timeout < GossipTimeoutOptions.Shortest || timeout > GossipTimeoutOptions.Longest))
        {
            throw new GossipException(
                "acks-timeout-invalid",
                $"acks-timeout: {GossipTimeoutOptions.Shortest} to {GossipTimeoutOptions.Longest}, "
                + $"not {timeout}.");
        }
    }
}
