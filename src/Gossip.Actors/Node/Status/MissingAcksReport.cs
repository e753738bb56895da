using System.Collections.Immutable;

namespace Gossip.Actors.Node.Status;

/// <summary>Explains to a publisher why too few peers have acknowledged its entries.</summary>
internal sealed class MissingAcksReport(NodeReadModel shown)
{
    public AcknowledgementException Explain(
        TopicId topic, ImmutableArray<Receipt> receipts, int asked) => new(
        receipts,
        asked,
        shown.Latest<StatusView.Topic>(topic) is { } view
            ? view.Uncounted with { HasNobodyJoined = view.Lags.IsEmpty }
            : UncountedPeers.None);
}
