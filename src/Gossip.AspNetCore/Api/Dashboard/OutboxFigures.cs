using System.Diagnostics.Metrics;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Finds a node's outboxes through their metrics, so that this package does not depend on EF Core.
/// </summary>
internal static class OutboxFigures
{
    private const string Prefix = "gossip.outbox.";

    public static void AddTo(DashboardView view, GossipNode node)
    {
        var outboxes = new Dictionary<string, OutboxShape>(StringComparer.Ordinal);
        Observation.Collect(node, Prefix, Record);
        foreach (var (context, outbox) in outboxes)
        {
            view.Set($"outboxes/{context}", outbox);
        }

        void Record(
            Instrument instrument, long value, ReadOnlySpan<KeyValuePair<string, object?>> tags,
            object? _)
        {
            if (tags is [("context", string context)])
            {
                outboxes.TryAdd(context, new(context, []));
                outboxes[context].Figures[instrument.Name[Prefix.Length..]] = value;
            }
        }
    }
}
