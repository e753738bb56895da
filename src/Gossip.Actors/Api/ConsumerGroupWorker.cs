using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors;

/// <summary>
/// This node's worker in a consumer group. Disposing of it hands its buckets over to the others;
/// the node does the same when it shuts down. Thread-safe.
/// </summary>
public sealed class ConsumerGroupWorker : IAsyncDisposable
{
    /// <summary>The most messages that one fetch returns.</summary>
    public const int MaxFetch = 4096;

    private static readonly MessageTypes NoTypes = new();

    private readonly IFetchingWorker _worker;

    internal ConsumerGroupWorker(IFetchingWorker worker, string topic, string group)
    {
        _worker = worker;
        Topic = topic;
        Group = group;
    }

    /// <summary>The name of the topic, or the pattern.</summary>
    public string Topic { get; }

    /// <summary>The name of the group.</summary>
    public string Group { get; }

    /// <summary>
    /// Fetches the oldest messages of this worker, if it has no handler. Several callers can fetch
    /// at once: none gets a key of which another has messages that it has not acknowledged,
    /// rejected or released. To keep the order of a key, handle the messages in the order returned,
    /// and release the rest after rejecting one. With a pattern, each fetch serves the next topic.
    /// </summary>
    /// <param name="maxMessages">The most messages to return, from 1 to <see cref="MaxFetch"/>.
    /// </param>
    /// <param name="wait">How long to wait for the first message, up to one hour.</param>
    /// <param name="cancellationToken">Ends the wait. No message is lost by that.</param>
    /// <returns>The messages; none if the wait has passed or the worker is leaving.</returns>
    /// <exception cref="GossipException">topic-busy, store-…, stopped.</exception>
    /// <exception cref="ObjectDisposedException">The worker has begun to leave.</exception>
    public async Task<IReadOnlyList<FetchedMessage>> FetchAsync(
        int maxMessages, TimeSpan wait, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxMessages);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(maxMessages, MaxFetch);
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(wait, WorkerSettings.TimeoutMax);
        ObjectDisposedException.ThrowIf(_worker.IsLeaving, this);
        var fetch = _worker.FetchAsync(maxMessages, wait);
        try
        {
            return MessagesOf(await fetch.WaitAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (OperationCanceledException)
        {
            _ = ReleaseLaterAsync(fetch);
            throw;
        }
    }

    /// <summary>
    /// Acknowledges fetched messages. The progress reaches the disk and the other members within
    /// about 100 ms; after a crash before that, the messages are delivered again.
    /// </summary>
    /// <returns>The number of tokens that were still valid.</returns>
    /// <exception cref="GossipException">topic-busy, stopped.</exception>
    public Task<int> AcknowledgeAsync(
        IEnumerable<long> tokens, CancellationToken cancellationToken = default) =>
        SettleAsync(tokens, new(0, DeliveryOutcome.Handled), cancellationToken);

    /// <summary>
    /// Reports that fetched messages failed. Each is delivered again after a delay, or becomes a
    /// dead letter with this error if it was the last attempt.
    /// </summary>
    /// <inheritdoc cref="AcknowledgeAsync"/>
    public Task<int> RejectAsync(
        IEnumerable<long> tokens, string error, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(error);
        return SettleAsync(tokens, new(0, DeliveryOutcome.Failed, error), cancellationToken);
    }

    /// <summary>Makes fetched messages dead letters at once, because no retry can help.</summary>
    /// <inheritdoc cref="AcknowledgeAsync"/>
    public Task<int> RejectPermanentlyAsync(
        IEnumerable<long> tokens, string error, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(error);
        var failure = new Settlement(0, DeliveryOutcome.Failed, error) { IsFinal = true };
        return SettleAsync(tokens, failure, cancellationToken);
    }

    /// <summary>Gives fetched messages back without counting an attempt.</summary>
    /// <inheritdoc cref="AcknowledgeAsync"/>
    public Task<int> ReleaseAsync(
        IEnumerable<long> tokens, CancellationToken cancellationToken = default) =>
        SettleAsync(tokens, new(0, DeliveryOutcome.Returned), cancellationToken);

    /// <summary>
    /// Leaves the group. It waits for running handlers and fetched messages, see
    /// <see cref="ConsumerGroupOptions.LeaveTimeout"/>, and then until the connected members have
    /// this worker's progress.
    /// </summary>
    public ValueTask DisposeAsync() => new(LeaveAsync(TimeSpan.MaxValue));

    /// <inheritdoc cref="IFetchingWorker.LeaveAsync"/>
    internal Task LeaveAsync(TimeSpan graceMax) => _worker.LeaveAsync(graceMax);

    private Task<int> SettleAsync(
        IEnumerable<long> tokens, Settlement forEach, CancellationToken stop) =>
        _worker.SettleAsync([.. tokens.Select(token => forEach with { Token = token })])
            .WaitAsync(stop);

    private FetchedMessage[] MessagesOf(FetchedBatch batch)
    {
        var (topic, deliveries) = batch;
        Func<MessagePosition, CancellationToken, Task> acknowledge = (position, stop) =>
            AcknowledgeAsync(
                deliveries.Where(d => position == new MessagePosition(d.Entry.Position, d.Index))
                    .Select(delivery => delivery.Token),
                stop);
        var reader = new DeliveryReader<ReadOnlyMemory<byte>>(
            topic, new(NoTypes) { Acknowledger = _ => acknowledge });
        return
        [
            .. deliveries.Select(delivery => new FetchedMessage(
                delivery.Token, delivery.Attempt, reader.Read(delivery, out _)!)),
        ];
    }

    private async Task ReleaseLaterAsync(Task<FetchedBatch> fetch)
    {
        try
        {
            await ReleaseAsync((await fetch.ConfigureAwait(false)).Deliveries.Select(d => d.Token))
                .ConfigureAwait(false);
        }
        catch (GossipException)
        {
            // The state machine has ended, and the deliveries with it.
        }
    }
}
