using System.Globalization;

namespace Gossip.Actors.Features.Withdrawals;

/// <summary>
/// Copies the messages of a topic that was founded for the second time into the first one. They are
/// published like withdrawn messages, so that several nodes can do this, and repeat it.
/// </summary>
internal sealed class MessageForwarder(
    NodeContext node, StoreAccess storage, DeliveryWatermarks watermarks, IWithdrawalHost host)
{
    private const int PageEntries = 256;
    private const int PageBytes = 1024 * 1024;

    /// <summary>Writes latest values again, each with the version that it has.</summary>
    /// <exception cref="GossipException">An error of a publish.</exception>
    public async Task ForwardAsync(
        IEnumerable<KeyedWrite> values, TopicRef target, CancellationToken stop)
    {
        foreach (var value in values)
        {
            var version = value.Version.ToString(CultureInfo.InvariantCulture);
            var copy = value.Content with
            {
                Headers =
                [
                    .. value.Content.Headers,
                    new(LatestHeaders.Key, value.Key),
                    new(LatestHeaders.Version, version),
                ],
            };
            await host.PublishAsync(target.Id, [copy], stop).ConfigureAwait(false);
        }
    }

    /// <exception cref="GossipException">store-…, stopped, or an error of a publish.</exception>
    public Task ForwardAsync(TopicRef source, TopicRef target, CancellationToken stop) =>
        storage.DoAsync(async store =>
        {
            var window = node.Options.Retention.MessageIdWindow;
            var copies = new WithdrawnEntries(store, target, host, window);
            var mark = await store.FindReaderAsync(source.Id, TopicMarks.Forwarded, stop)
                .ConfigureAwait(false);
            for (var after = mark?.Position ?? 0; after < watermarks.Of(source.Id);)
            {
                var page = await store
                    .ReadDeliveredAsync(source.Id, after, PageEntries, PageBytes, stop)
                    .ConfigureAwait(false);
                if (page.IsEmpty)
                {
                    return;
                }

                var entries = page.Select(read => read.Entry);
                var found = await copies.FindUncopiedAsync(entries, isOfFork: _ => false, stop)
                    .ConfigureAwait(false);
                await copies.PublishAsync(found.SelectMany(entry => entry.Messages), stop)
                    .ConfigureAwait(false);
                after = page[^1].Position;
                await store.WriteReaderAsync(source.Id, new(TopicMarks.Forwarded, after), stop)
                    .ConfigureAwait(false);
            }
        });
}
