using System.Runtime.CompilerServices;
using Gossip.Actors.Api.Packages;

namespace Gossip.Actors.Hosting;

/// <summary>The latest values that services get. Calls wait until the node has started.</summary>
internal sealed class HostedLatestValues<T>(
    HostedMessaging messaging, string topic, LatestOptions? latestOptions)
    : ILatestValues<T>, IWinningWrites
    where T : notnull
{
    private volatile ILatestValues<T>? _open;

    public string Topic => _open?.Topic ?? topic;

    public Task<PublishReceipt> PutAsync(
        string key, T value, PublishOptions? options = null,
        CancellationToken cancellationToken = default) =>
        ChangeAsync((open, stop) => open.PutAsync(key, value, options, stop), cancellationToken);

    public Task<PublishReceipt> DeleteAsync(
        string key, PublishOptions? options = null,
        CancellationToken cancellationToken = default) =>
        ChangeAsync((open, stop) => open.DeleteAsync(key, options, stop), cancellationToken);

    public Task<IReadOnlyList<PublishReceipt>> WriteAsync(
        IEnumerable<LatestWrite> writes, PublishOptions? options = null,
        CancellationToken cancellationToken = default) =>
        ChangeAsync((open, stop) => open.WriteAsync(writes, options, stop), cancellationToken);

    public ValueTask<LatestValue<T>?> GetAsync(
        string key, CancellationToken cancellationToken = default) =>
        _open is { } values && !messaging.IsShuttingDown
            ? values.GetAsync(key, cancellationToken)
            : new(ReadAsync((open, stop) => open.GetAsync(key, stop).AsTask(), cancellationToken));

    public ValueTask<long?> GetVersionAsync(
        string key, CancellationToken cancellationToken = default) =>
        new(ReadAsync((open, stop) => open.GetVersionAsync(key, stop).AsTask(), cancellationToken));

    public ValueTask<WinningWrite?> GetWinningWriteAsync(
        string key, CancellationToken cancellationToken = default) => new(ReadAsync(
        (open, stop) => open.Winners().GetWinningWriteAsync(key, stop).AsTask(),
        cancellationToken));

    public Task<IReadOnlyList<LatestValue<T>>> ListAsync(
        string prefix = "", string? after = null, int limit = int.MaxValue,
        CancellationToken cancellationToken = default) =>
        ReadAsync((open, stop) => open.ListAsync(prefix, after, limit, stop), cancellationToken);

    public Task<IReadOnlyList<LatestValue<T>>> ListMatchingAsync(
        string pattern, string? after = null, int limit = int.MaxValue,
        CancellationToken cancellationToken = default) => ReadAsync(
        (open, stop) => open.ListMatchingAsync(pattern, after, limit, stop), cancellationToken);

    public IAsyncEnumerable<LatestChange<T>> WatchAsync(
        string prefix = "", CancellationToken cancellationToken = default) =>
        FollowAsync((open, stop) => open.WatchAsync(prefix, stop), cancellationToken);

    public IAsyncEnumerable<IReadOnlyList<LatestChange<T>>> WatchBatchesAsync(
        string prefix = "", CancellationToken cancellationToken = default) =>
        FollowAsync((open, stop) => open.WatchBatchesAsync(prefix, stop), cancellationToken);

    public ValueTask<bool> IsCurrentAsync<TMessage>(
        Message<TMessage> message, CancellationToken cancellationToken = default)
        where TMessage : notnull => new(
        ReadAsync((open, stop) => open.IsCurrentAsync(message, stop).AsTask(), cancellationToken));

    public ValueTask<bool> FollowsCurrentAsync<TMessage>(
        Message<TMessage> message, CancellationToken cancellationToken = default)
        where TMessage : notnull => new(ReadAsync(
        (open, stop) => open.FollowsCurrentAsync(message, stop).AsTask(), cancellationToken));

    public ValueTask<WinningWrite?> GetSupersedingAsync<TBody>(
        Message<TBody> message, CancellationToken cancellationToken = default)
        where TBody : notnull => new(ReadAsync(
        (open, stop) => open.Winners().GetSupersedingAsync(message, stop).AsTask(),
        cancellationToken));

    public Task<bool> WaitForCatchUpAsync(CancellationToken cancellationToken = default) =>
        CallAsync(
            (open, stop) => open.WaitForCatchUpAsync(stop), waitsForTopic: true, cancellationToken);

    public Task<LatestStatus> GetStatusAsync(CancellationToken cancellationToken = default) =>
        CallAsync(
            (open, stop) => open.GetStatusAsync(stop), waitsForTopic: false, cancellationToken);

    public Task SnapshotAsync(
        bool acceptGap = false, CancellationToken cancellationToken = default) => ChangeAsync(
        async (open, stop) =>
        {
            await open.SnapshotAsync(acceptGap, stop).ConfigureAwait(false);
            return true;
        },
        cancellationToken);

    /// <summary>Reads a watch until the application begins to stop.</summary>
    private IAsyncEnumerable<TItem> FollowAsync<TItem>(
        Func<ILatestValues<T>, CancellationToken, IAsyncEnumerable<TItem>> watch,
        CancellationToken cancellationToken)
    {
        return messaging.UntilShutdownAsync(OpenAndWatchAsync, cancellationToken);

        async IAsyncEnumerable<TItem> OpenAndWatchAsync(
            [EnumeratorCancellation] CancellationToken stop)
        {
            var values = await messaging.CallAsync(
                    node => node.StoreWaits.RepeatAsync(() => OpenAsync(node, stop), stop), stop)
                .ConfigureAwait(false);
            await foreach (var item in watch(values, stop).ConfigureAwait(false))
            {
                yield return item;
            }
        }
    }

    private Task<TResult> ReadAsync<TResult>(
        Func<ILatestValues<T>, CancellationToken, Task<TResult>> read, CancellationToken stop) =>
        CallAsync(read, waitsForTopic: latestOptions is { ChosenWait: true }, stop);

    private Task<TResult> ChangeAsync<TResult>(
        Func<ILatestValues<T>, CancellationToken, Task<TResult>> write, CancellationToken stop) =>
        CallAsync(write, waitsForTopic: false, stop);

    /// <summary>Unless a call is meant to wait, it fails if the hub does not send the topic.
    /// </summary>
    private Task<TResult> CallAsync<TResult>(
        Func<ILatestValues<T>, CancellationToken, Task<TResult>> call, bool waitsForTopic,
        CancellationToken stop) =>
        messaging.CallAsync(
            async node =>
            {
                if (_open is null && !waitsForTopic)
                {
                    await node.HubTopics.WaitBrieflyAsync(topic, stop).ConfigureAwait(false);
                }

                var open = await OpenAsync(node, stop).ConfigureAwait(false);
                return await call(open, stop).ConfigureAwait(false);
            },
            stop);

    private async Task<ILatestValues<T>> OpenAsync(GossipNode node, CancellationToken stop) =>
        _open ??= await node.OpenLatestAsync<T>(topic, latestOptions, stop).ConfigureAwait(false);
}
