using System.Text.Json;
using Gossip.Actors;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// One attempt to publish a batch. Afterwards, each row is published, has failed, or stays as it is
/// because an earlier row of its key has failed.
/// </summary>
/// <param name="publisher">Publishes ordinary messages.</param>
/// <param name="node">Writes latest values.</param>
/// <param name="topic">The topic of all rows.</param>
/// <param name="readAt">When the rows were read, in Unix milliseconds.</param>
internal sealed class BatchAttempt(
    IGossipPublisher publisher, GossipNode node, string topic, long readAt)
{
    /// <summary>
    /// The wait is short because the topic's next batch waits too. Slower peers lose nothing: the
    /// next attempt finds the message by its id, and counts them.
    /// </summary>
    private static readonly TimeSpan AcksTimeout = TimeSpan.FromSeconds(2);

    private readonly HashSet<long?> _failedKeys = [];
    private bool _lacksPeers;

    /// <summary>The rows that can be deleted.</summary>
    public List<long> Published { get; } = [];

    public List<PublishReceipt> Receipts { get; } = [];

    public List<(OutboxMessage Row, string Error)> Failed { get; } = [];

    /// <summary>Whether an instance with other connections might have more success.</summary>
    public bool SeemsCutOff => _lacksPeers && Published.Count == 0;

    /// <summary>Fails as a publish does for a topic of a fleet, for which a read would wait.
    /// </summary>
    public static Task ThrowIfMissingAsync(GossipNode node, string topic, CancellationToken stop) =>
        node.PublishBatchAsync(topic, [], null, stop);

    /// <exception cref="GossipException">The node cannot write to the topic at all.</exception>
    public async Task PublishAsync(List<OutboxMessage> batch, CancellationToken stop)
    {
        var rows = batch.FindAll(row => !IsBehindFailure(row));
        if (rows.Count == 0)
        {
            return;
        }

        var peers = rows.Max(row => row.Peers);
        try
        {
            var options = new PublishOptions
            {
                Acks = peers == 0 ? Acks.Local : Acks.Peers(peers),
                AcksTimeout = AcksTimeout,
            };
            var writes = rows.ConvertAll(row => RowContent.Parse(row.Headers).ToWrite(row.Data));
            var receipts = await WriteAsync(writes, options, stop).ConfigureAwait(false);
            CheckReceipts(rows, receipts);
        }
        catch (AcknowledgementException e)
        {
            _lacksPeers = true;
            CheckReceipts(rows, e.Published);
        }
        catch (Exception e) when (IsCausedByMessage(e) && rows is [var row])
        {
            AddFailure(row, OutboxLog.Describe(e));
        }
        catch (Exception e) when (IsCausedByMessage(e))
        {
            // The node has published none of them. Halving finds the cause with few calls.
            await PublishAsync(rows[..(rows.Count / 2)], stop).ConfigureAwait(false);
            await PublishAsync(rows[(rows.Count / 2)..], stop).ConfigureAwait(false);
        }
    }

    /// <summary>The instance that has validated a row may have had other limits.</summary>
    private static bool IsCausedByMessage(Exception e) => e is JsonException or ArgumentException
        || (e as GossipException)?.Code is GossipErrorCodes.MessageIdConflict
            or GossipErrorCodes.MessageIdInvalid or GossipErrorCodes.PayloadHeaderInvalid
            or GossipErrorCodes.PayloadTooLarge or GossipErrorCodes.PayloadsTooMany
            or GossipErrorCodes.LatestFull or GossipErrorCodes.LatestKeyInvalid
            or GossipErrorCodes.LatestVersionInvalid or GossipErrorCodes.LatestTopicConflict;

    private async Task<IReadOnlyList<PublishReceipt>> WriteAsync(
        List<LatestWrite> writes, PublishOptions options, CancellationToken stop)
    {
        if (writes.TrueForAll(write => write.Key is null))
        {
            var messages = writes.ConvertAll(write => write.Message);
            return await publisher.PublishBatchAsync(topic, messages, options, stop)
                .ConfigureAwait(false);
        }

        await ThrowIfMissingAsync(node, topic, stop).ConfigureAwait(false);
        var values = await node.OpenLatestAsync(topic, null, stop).ConfigureAwait(false);

        // The node has the topic's earlier rows. With the time of the write instead of the read,
        // a relay that was frozen would also win over rows that another has published since.
        for (var i = 0; i < writes.Count; i++)
        {
            if (writes[i].Key is { } key)
            {
                var current = await values.GetVersionAsync(key, stop).ConfigureAwait(false);
                writes[i] = writes[i] with { Version = Math.Max(readAt * 1000, current + 1 ?? 0) };
            }
        }

        return await values.WriteAsync(writes, options, stop).ConfigureAwait(false);
    }

    private void CheckReceipts(List<OutboxMessage> rows, IReadOnlyList<PublishReceipt> receipts)
    {
        foreach (var (row, receipt) in rows.Zip(receipts))
        {
            if (IsBehindFailure(row))
            {
                continue;
            }

            if (receipt.Holders.Count < row.Peers)
            {
                AddFailure(
                    row,
                    $"{GossipErrorCodes.AcksMissing}: Only {receipt.Holders.Count} of {row.Peers} "
                    + "peers have acknowledged the message. To list the peers that do not count, "
                    + "such as those without a disk, run: gossip topics");
                continue;
            }

            Published.Add(row.Id);
            Receipts.Add(receipt);
        }
    }

    private void AddFailure(OutboxMessage row, string error)
    {
        Failed.Add((row, error));
        _failedKeys.Add(row.KeyHash);
    }

    private bool IsBehindFailure(OutboxMessage row) =>
        row.KeyHash is not null && _failedKeys.Contains(row.KeyHash);
}
