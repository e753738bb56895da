using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Api.Packages;

/// <summary>Serializes messages for an outbox in a process that has no node. Thread-safe.</summary>
internal sealed class NodelessSerializer
{
    private readonly BatchWriter _writer;
    private readonly HeaderReview _headers;

    public NodelessSerializer(
        MessageTypes types, GossipLimitOptions sizes, TimeProvider time, ILogger logger)
    {
        types.WarnThrough(logger);
        _writer = new(types, sizes, new NodeClock(time));
        _headers = new(logger);
    }

    /// <inheritdoc cref="GossipNode.Serialize"/>
    public SerializedMessage Serialize(string topic, OutgoingMessage message) =>
        OutgoingPipeline.Serialize(topic, message, _writer, _headers);
}
