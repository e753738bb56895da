using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// One attempt to publish a batch. Afterwards, each row is published with or without its
/// acknowledgements, has failed, or stays as it is because an earlier row of its key has failed.
/// </summary>
/// <param name="publisher">Publishes ordinary messages.</param>
/// <param name="outbox">Has the options, and the node that writes latest values.</param>
/// <param name="topic">The topic of all rows.</param>
/// <param name="readAt">When the rows were read, in Unix milliseconds.</param>
/// <param name="waiting">Shows whether a wait for peers would be in vain.</param>
internal sealed class BatchAttempt(
    IGossipPublisher publisher, DbOutbox outbox, string topic, long readAt,
    UnacknowledgedRows waiting)
{
    private readonly HashSet<long?> _failedKeys = [];

    /// <summary>The rows that can be deleted.</summary>
    public List<long> Acknowledged { get; } = [];

    /// <summary>The receipts of those rows.</summary>
    public List<PublishReceipt> Receipts { get; } = [];

    /// <summary>The rows that wait for peers, each with its <see cref="PublishedMark"/>.</summary>
    public List<(OutboxMessage Row, string Mark)> Unacknowledged { get; } = [];

    /// <summary>Why a wait for peers has failed; null if none has.</summary>
    public string? MissingAcks { get; private set; }

    public List<(OutboxMessage Row, string Error)> Failed { get; } = [];

    /// <summary>Whether an instance with other connections might have more success.</summary>
    public bool SeemsCutOff => MissingAcks is not null && Acknowledged.Count == 0
        && Unacknowledged.Exists(each => PeersOf(each.Row) > 0);

    private bool NeedsCopy =>
        outbox.Options.Acks is null && AvailableCopy.IsNeeded(outbox.Node, topic);

    /// <summary>
    /// The peers that a row needs even while none is connected. A job that has saved the row may
    /// not have the options of the service.
    /// </summary>
    public int PeersOf(OutboxMessage row) => Math.Max(row.Peers, outbox.Options.PeersMin);

    /// <summary>Fails as a publish does for a topic of a fleet, for which a read would wait.
    /// </summary>
    public static Task ThrowIfMissingAsync(GossipNode node, string topic, CancellationToken stop) =>
        node.PublishBatchAsync(topic, [], PacedPublishes.Options, stop);

    /// <exception cref="GossipException">The node cannot write to the topic at all.</exception>
    public async Task PublishAsync(List<OutboxMessage> batch, CancellationToken stop)
    {
        var rows = batch.FindAll(row => !IsBehindFailure(row));
        if (rows.Count == 0)
        {
            return;
        }

        try
        {
            var contents = rows.ConvertAll(row => RowVersions.Strip(RowContent.Parse(row.Headers)));
            List<LatestWrite> writes = [.. contents.Zip(rows, (c, row) => c.ToWrite(row.Data))];
            var needsCopy = NeedsCopy;
            var options = ChooseOptions(rows, contents, needsCopy);
            var receipts = await WriteAsync(rows, writes, options, stop).ConfigureAwait(false);

            // The peer can have left during the wait, as in every rolling deployment.
            CheckReceipts(rows, writes, receipts, needsCopy && NeedsCopy);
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
            or GossipErrorCodes.LatestVersionInvalid or GossipErrorCodes.LatestTopicConflict
            or GossipErrorCodes.ForceRequired;

    /// <summary>
    /// The wait is short because the topic's next batch waits too. Slower peers lose nothing: the
    /// next attempt finds the message by its id, and counts them.
    /// </summary>
    private PublishOptions ChooseOptions(
        List<OutboxMessage> rows, List<RowContent> contents, bool needsCopy)
    {
        // While the copy is late, only retries wait for it, so that new rows are not delayed.
        var isRetry = rows.Exists(PublishedMark.IsOn);
        var copies = needsCopy && (isRetry || !waiting.IsCopyLate) ? 1 : 0;
        var peers = Math.Max(copies, waiting.LacksPeers ? 0 : rows.Max(PeersOf));
        var options = PacedPublishes.Relayed with
        {
            Acks = peers == 0 ? Acks.Local : Acks.Peers(peers),
            AcksTimeout = AvailableCopy.Timeout,
        };

        // A row can wait for a peer for longer than the window in which an id counts as a retry.
        return isRetry && contents.TrueForAll(each => each.HasRandomId)
            ? RepeatedPublishes.WithPermanentIds(options)
            : options;
    }

    private async Task<IReadOnlyList<PublishReceipt>> WriteAsync(
        List<OutboxMessage> rows, List<LatestWrite> writes, PublishOptions options,
        CancellationToken stop)
    {
        try
        {
            if (writes.TrueForAll(write => write.Key is null))
            {
                var messages = writes.ConvertAll(write => write.Message);
                return await publisher.PublishBatchAsync(topic, messages, options, stop)
                    .ConfigureAwait(false);
            }

            await ThrowIfMissingAsync(outbox.Node, topic, stop).ConfigureAwait(false);
            var values = await outbox.Node.OpenLatestAsync(topic, null, stop).ConfigureAwait(false);
            await SetVersionsAsync(rows, writes, key => values.GetVersionAsync(key, stop))
                .ConfigureAwait(false);
            return await values.WriteAsync(writes, options, stop).ConfigureAwait(false);
        }
        catch (AcknowledgementException e)
        {
            MissingAcks = OutboxLog.Describe(e);
            return e.Published;
        }
    }

    /// <summary>
    /// Gives each write a higher version than the earlier ones of its key. A row that is repeated
    /// keeps its version, so that it cannot replace what a later row has written meanwhile.
    /// </summary>
    private async Task SetVersionsAsync(
        List<OutboxMessage> rows, List<LatestWrite> writes,
        Func<string, ValueTask<long?>> readVersion)
    {
        Dictionary<string, long> highest = [];
        for (var i = 0; i < writes.Count; i++)
        {
            if (writes[i].Key is not { } key)
            {
                continue;
            }

            if (!highest.TryGetValue(key, out var current))
            {
                current = await readVersion(key).ConfigureAwait(false) ?? 0;
            }

            // The node has the topic's earlier rows. With the time of the write instead of the
            // read, a relay that was frozen would also win over rows that another has published.
            var version = PublishedMark.VersionOf(rows[i]) ?? Math.Max(readAt * 1000, current + 1);
            writes[i] = writes[i] with { Version = version };
            highest[key] = Math.Max(current, version);
        }
    }

    private void CheckReceipts(
        List<OutboxMessage> rows, List<LatestWrite> writes, IReadOnlyList<PublishReceipt> receipts,
        bool needsCopy)
    {
        foreach (var (row, write, receipt) in rows.Zip(writes, receipts))
        {
            if (receipt.Holders.Count < Math.Max(PeersOf(row), needsCopy ? 1 : 0))
            {
                Unacknowledged.Add((row, PublishedMark.Create(write.Version)));
            }
            else
            {
                Acknowledged.Add(row.Id);
                Receipts.Add(receipt);
            }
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
