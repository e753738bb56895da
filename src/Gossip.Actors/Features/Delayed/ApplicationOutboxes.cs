using Gossip.Actors.Api.Packages;

namespace Gossip.Actors.Features.Delayed;

/// <summary>The outboxes of the node's application, whose rows are not published yet.</summary>
internal sealed class ApplicationOutboxes
{
    private volatile IEnumerable<IOutboxBacklog> _all = [];

    /// <summary>Adds outboxes, which are enumerated again at each use.</summary>
    public void AddRange(IEnumerable<IOutboxBacklog> outboxes) => _all = _all.Concat(outboxes);

    /// <inheritdoc cref="IOutboxBacklog.ListTimersAsync"/>
    public async Task<OutboxTimer[]> ListTimersAsync(
        TopicName? topic, string? name, CancellationToken stop)
    {
        var found = await Task.WhenAll(_all.Select(box => box.ListTimersAsync(topic, name, stop)))
            .ConfigureAwait(false);
        return [.. found.SelectMany(timers => timers)];
    }

    /// <inheritdoc cref="IOutboxBacklog.EraseAsync"/>
    public async Task<int> EraseAsync(TopicName topic, string key, CancellationToken stop) =>
        (await Task.WhenAll(_all.Select(box => box.EraseAsync(topic, key, stop)))
            .ConfigureAwait(false)).Sum();
}
