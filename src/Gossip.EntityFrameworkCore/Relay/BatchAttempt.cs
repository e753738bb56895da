using System.Text.Json;
using Gossip.Actors;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// One attempt to publish a batch. Afterwards, each row is published, has failed, or stays as it is
/// because an earlier row of its key has failed.
/// </summary>
internal sealed class BatchAttempt(IGossipPublisher publisher, string topic)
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
            var messages = rows.ConvertAll(row => row.ToOutgoing());
            var receipts = await publisher.PublishBatchAsync(topic, messages, options, stop)
                .ConfigureAwait(false);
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
            or GossipErrorCodes.PayloadTooLarge or GossipErrorCodes.PayloadsTooMany;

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
                    + "peers have acknowledged the message.");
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
