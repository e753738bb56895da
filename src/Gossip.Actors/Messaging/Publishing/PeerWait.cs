using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// The last step of the <see cref="OutgoingPipeline"/>: it waits until peers can deliver some
/// entries, whoever wrote them. Peers report at once only to the author, so for the entry of
/// another node this asks repeatedly and starts comparisons.
/// </summary>
internal sealed class PeerWait(
    NodeContext node, StoreAccess storage, ReplicationAcks acks, SignalRouter router,
    MachineCalls calls,
    Func<TopicId, ImmutableArray<Receipt>, int, AcknowledgementException> explainMissing)
{
    /// <summary>A nearby peer answers within this time. Each further pause is twice as long.
    /// </summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(2);

    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(50);

    /// <summary>All waiting publishes share one round of comparisons in this time.</summary>
    private static readonly TimeSpan CompareInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private TimeSpan _compareAt;

    /// <summary>Returns the receipts with as many holders as the options ask for.</summary>
    /// <exception cref="AcknowledgementException">At the deadline there are fewer.</exception>
    public ValueTask<ImmutableArray<Receipt>> WaitAsync(
        TopicId topic, ImmutableArray<Receipt> receipts, PublishOptions options,
        CancellationToken stop) => options.Acks == Acks.Local
        ? new(receipts)
        : new(AddHoldersAsync(topic, receipts, options, stop));

    private async Task<ImmutableArray<Receipt>> AddHoldersAsync(
        TopicId topic, ImmutableArray<Receipt> receipts, PublishOptions options,
        CancellationToken stop)
    {
        var peers = options.Acks.PeerCount;
        var timeout = options.AcksTimeout ?? node.Options.Times.AcksTimeout;
        ImmutableArray<Receipt> held;
        if (receipts is [var only])
        {
            held = [only with { Holders = await FindHoldersAsync(only).ConfigureAwait(false) }];
        }
        else
        {
            var entries = receipts.DistinctBy(receipt => receipt.Entry).ToArray();
            var found = await Task.WhenAll(entries.Select(FindHoldersAsync)).ConfigureAwait(false);
            var holders = entries.Select(receipt => receipt.Entry).Zip(found).ToDictionary();
            held = [.. receipts.Select(each => each with { Holders = holders[each.Entry] })];
        }

        return held.All(receipt => receipt.Holders.Length >= peers)
            ? held
            : throw explainMissing(StoredIn(held[0]), held, peers);

        TopicId StoredIn(Receipt receipt) => receipt.Schedule?.Topic ?? topic;

        Task<ImmutableArray<Did>> FindHoldersAsync(Receipt receipt)
        {
            var storedIn = StoredIn(receipt);
            return receipt.Dot.Log.Author == node.Self.Did
                ? acks.WaitAsync(storedIn, receipt.Dot, peers, timeout, router, stop)
                : PollAsync(storedIn, receipt.Dot, peers, timeout, stop);
        }
    }

    private async Task<ImmutableArray<Did>> PollAsync(
        TopicId topic, Dot dot, int peers, TimeSpan timeout, CancellationToken stop)
    {
        var until = node.Now.Elapsed + timeout;
        var holders = new SortedSet<Did>();
        var pause = FirstPause;
        while (true)
        {
            try
            {
                holders.UnionWith(await calls.CallAsync<ImmutableArray<Did>>(
                        new MachineId.VersionVectors(),
                        call => new Signal.ListHolders(topic, call, dot))
                    .WaitAsync(stop).ConfigureAwait(false));
            }
            catch (GossipException)
            {
                // The actor is busy or restarting, or the node has stopped, which is seen below.
            }

            if (holders.Count >= peers || node.Now.Elapsed >= until || storage.IsStopping)
            {
                return [.. holders];
            }

            Compare();
            await Task.Delay(pause, node.Time, stop).ConfigureAwait(false);
            pause = Backoff.Next(pause, PauseMax);
        }
    }

    private void Compare()
    {
        lock (_gate)
        {
            if (node.Now.Elapsed >= _compareAt)
            {
                _compareAt = node.Now.Elapsed + CompareInterval;
                _ = calls.SyncAsync(null, null, CancellationToken.None);
            }
        }
    }
}
