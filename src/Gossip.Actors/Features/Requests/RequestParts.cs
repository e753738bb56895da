namespace Gossip.Actors.Features.Requests;

/// <summary>The parts of the node that callers and responders use.</summary>
internal sealed record RequestParts(
    NodeContext Context, NodeJobs Jobs, CarriedTopics Topics, TopicAdministration Administration,
    Publisher Publisher, IncomingPipeline Incoming, MessageTypes Types, RequestAccess Access,
    DirectRoutes Routes)
{
    /// <summary>The envelope must fit too, and its numbers are not known yet.</summary>
    private static readonly KeyValuePair<string, string> LongestEnvelope = new Envelope(
        EnvelopeKind.Request, ulong.MaxValue, ulong.MaxValue, long.MinValue,
        new(TimeSpan.MinValue, long.MinValue)).Wrap().Headers[0];

    public RequestCounters Counters { get; } = new();

    public RequestWarnings Warnings { get; } = new(Context);

    /// <summary>Serializes and validates a request or a reply, as a publish would.</summary>
    /// <exception cref="GossipException">message-…, payload-…, subject-invalid.</exception>
    public Payload Serialize<T>(T message, PublishOptions options)
        where T : notnull
    {
        PublishValidator.Check(options);
        var written = BatchWriter.Serialize(message, typeof(T), options, Types, default);
        var payload = ContentTypeCorrection.Apply(message, written, options, Types);
        payload = MessageTracing.Stamp([payload], out var losesBaggage)[0];
        if (losesBaggage)
        {
            Warnings.WarnOfLostBaggage(typeof(T));
        }

        var wrapped = payload with { Headers = [LongestEnvelope, .. payload.Headers] };
        PublishValidator.Check([wrapped], Context.Options.Sizes);
        return payload;
    }
}
