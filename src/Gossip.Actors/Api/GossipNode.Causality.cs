using Gossip.Actors.Diagnosis;
using Gossip.Actors.Features.Tracing;

namespace Gossip.Actors;

/// <summary>Questions about the causal order of messages.</summary>
public sealed partial class GossipNode : ICausalityReader
{
    /// <inheritdoc/>
    public async Task<CausalOrder> CompareAsync(
        string topic, string firstId, string secondId,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(topic);
        ArgumentNullException.ThrowIfNull(firstId);
        ArgumentNullException.ThrowIfNull(secondId);
        var name = JoinedTopic(topic).Name;
        var answer = await ExplainOrderAsync(name, firstId, secondId, cancellationToken)
            .ConfigureAwait(false);
        return answer.Order;
    }

    /// <inheritdoc cref="CausalityInquiry.CompareAsync"/>
    internal Task<(CausalOrder Order, string? Reason)> ExplainOrderAsync(
        TopicName topic, string firstId, string secondId, CancellationToken stop) =>
        _features.Tracing.Causality.CompareAsync(IdOf(topic), firstId, secondId, stop);

    /// <summary>Finds the clock of a traced entry, or null if this node cannot read it.</summary>
    internal async Task<CausalHistory?> FindClockAsync(EntryRoute route, CancellationToken stop)
    {
        if (route.Nodes[0].Trace is not { IsHeld: true, Dot: { } slot })
        {
            return null;
        }

        try
        {
            return await _features.Tracing.Causality.ReadClockAsync(IdOf(route.Topic), slot, stop)
                .ConfigureAwait(false);
        }
        catch (GossipException)
        {
            // A trace is most useful when the store is damaged, and the node reports that itself.
            return null;
        }
    }
}
