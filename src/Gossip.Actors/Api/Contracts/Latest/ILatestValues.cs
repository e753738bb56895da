namespace Gossip.Actors;

/// <summary>
/// The newest value of each key in a topic. Reads are answered from this node's memory, and include
/// everything that the node had delivered when the call began. Thread-safe.
/// </summary>
/// <typeparam name="T">
/// A registered type or a base type of several, which hides the values of other registered types;
/// or <see cref="string"/>, bytes or <see cref="object"/>, as for a subscription.
/// </typeparam>
public interface ILatestValues<T>
    where T : notnull
{
    /// <summary>Name of the topic.</summary>
    string Topic { get; }

    /// <summary>
    /// Sets the value of a key, which has 1 to 1,024 bytes. The write is an ordinary message, and
    /// wins over all writes that this node has seen.
    /// </summary>
    /// <exception cref="GossipException">
    /// latest-key-invalid, latest-full, or any error of a publish.
    /// </exception>
    Task<PublishReceipt> PutAsync(
        string key, T value, PublishOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>Deletes a key, even if this node has no value for it.</summary>
    /// <exception cref="GossipException">latest-key-invalid, or any error of a publish.</exception>
    Task<PublishReceipt> DeleteAsync(
        string key, PublishOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Publishes values, deletions and other messages in order, as
    /// <see cref="IGossipPublisher.PublishBatchAsync"/> does. A write can have its own version, and
    /// its receipt then says whether it <see cref="PublishReceipt.IsSuperseded"/>.
    /// </summary>
    /// <exception cref="GossipException">
    /// latest-key-invalid, latest-version-invalid, latest-full, or any error of a publish.
    /// </exception>
    Task<IReadOnlyList<PublishReceipt>> WriteAsync(
        IEnumerable<LatestWrite> writes, PublishOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>Returns the value of a key, or null if it is missing, deleted or expired.</summary>
    /// <exception cref="GossipException">The value cannot be decoded.</exception>
    ValueTask<LatestValue<T>?> GetAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the version that a write must exceed: that of the key's value, or of a deletion or
    /// expired value that is still remembered. It is null if there is none.
    /// </summary>
    ValueTask<long?> GetVersionAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns values in the ordinal order of their keys. Those that cannot be decoded are left
    /// out and logged.
    /// </summary>
    /// <param name="prefix">Selects the keys that begin with it.</param>
    /// <param name="after">The last key of the previous page.</param>
    /// <param name="limit">The most values to return.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task<IReadOnlyList<LatestValue<T>>> ListAsync(
        string prefix = "", string? after = null, int limit = int.MaxValue,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Lists as <see cref="ListAsync"/> does, but selects keys by their levels, which slashes
    /// separate. It uses indexes, so it does not read the other keys.
    /// </summary>
    /// <param name="pattern">
    /// Levels, as in <c>+/pump-7/#</c>. The level <c>+</c> matches any one level, and a final
    /// <c>#</c> matches any number of levels, including none.
    /// </param>
    /// <param name="after">The last key of the previous page.</param>
    /// <param name="limit">The most values to return.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    Task<IReadOnlyList<LatestValue<T>>> ListMatchingAsync(
        string pattern, string? after = null, int limit = int.MaxValue,
        CancellationToken cancellationToken = default) =>
        throw new NotSupportedException(
            $"{GetType().Name} does not implement {nameof(ListMatchingAsync)}.");

    /// <summary>
    /// Returns the current values with a prefix, and then their changes until the node stops. If a
    /// key changes faster than the watcher reads, it gets only the newest state. Current values
    /// that cannot be decoded are left out.
    /// </summary>
    IAsyncEnumerable<LatestChange<T>> WatchAsync(
        string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>
    /// Watches as <see cref="WatchAsync"/> does, in batches. The first batch has all current
    /// values, including those that cannot be decoded, and is empty if there are none. A cache is
    /// therefore complete when it has applied that batch.
    /// </summary>
    IAsyncEnumerable<IReadOnlyList<LatestChange<T>>> WatchBatchesAsync(
        string prefix = "", CancellationToken cancellationToken = default) =>
        throw new NotSupportedException(
            $"{GetType().Name} does not implement {nameof(WatchBatchesAsync)}.");

    /// <summary>
    /// Returns whether a message that a reader got from this topic is the winning write of its key.
    /// It is false for a message without a key.
    /// </summary>
    ValueTask<bool> IsCurrentAsync<TMessage>(
        Message<TMessage> message, CancellationToken cancellationToken = default)
        where TMessage : notnull;

    /// <summary>
    /// Returns whether a message from <see cref="IGossipSubscriber.SubscribeAsync{T}"/> loses to a
    /// write of its key that its reader has already passed. A reader that applied such a message
    /// would be left with an outdated value.
    /// </summary>
    ValueTask<bool> FollowsCurrentAsync<TMessage>(
        Message<TMessage> message, CancellationToken cancellationToken = default)
        where TMessage : notnull;

    /// <summary>Waits until this node has, for the first time, what its members have.</summary>
    /// <returns>False if no member sent the topic in time, or if entries are missing.</returns>
    Task<bool> WaitForCatchUpAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns the size and the condition of the topic on this node.</summary>
    Task<LatestStatus> GetStatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Writes a snapshot now, so that all nodes can delete the earlier entries.</summary>
    /// <param name="acceptGap">
    /// Writes it even if this node lacks entries. Their writes are then lost on every node.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="GossipException">latest-incomplete, or any error of a publish.</exception>
    Task SnapshotAsync(bool acceptGap = false, CancellationToken cancellationToken = default);
}
