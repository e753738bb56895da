using System.Runtime.CompilerServices;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Features.Latest;

namespace Gossip.Actors.Api;

/// <summary>
/// The latest values of one site. Their topic is opened at the first call, and again when a
/// restored hub has replaced it with the one that the site holds.
/// </summary>
internal sealed class OneSiteValues<T>(
    GossipNode node, string topic, LatestOptions options, LatestTopic? open = null)
    : ILatestValues<T>, IWinningWrites
    where T : notnull
{
    private volatile Opened? _opened =
        open is null ? null : new(open, new(node, open, options.ChosenWait));

    public string Topic => _opened?.Values.Topic ?? topic;

    public Task<PublishReceipt> PutAsync(
        string key, T value, PublishOptions? options = null,
        CancellationToken cancellationToken = default) =>
        CallAsync((values, stop) => values.PutAsync(key, value, options, stop), cancellationToken);

    public Task<PublishReceipt> DeleteAsync(
        string key, PublishOptions? options = null,
        CancellationToken cancellationToken = default) =>
        CallAsync((values, stop) => values.DeleteAsync(key, options, stop), cancellationToken);

    public Task<IReadOnlyList<PublishReceipt>> WriteAsync(
        IEnumerable<LatestWrite> writes, PublishOptions? options = null,
        CancellationToken cancellationToken = default) =>
        CallAsync((values, stop) => values.WriteAsync(writes, options, stop), cancellationToken);

    public ValueTask<LatestValue<T>?> GetAsync(
        string key, CancellationToken cancellationToken = default) =>
        new(CallAsync((values, stop) => values.GetAsync(key, stop).AsTask(), cancellationToken));

    public ValueTask<long?> GetVersionAsync(
        string key, CancellationToken cancellationToken = default) => new(
        CallAsync((values, stop) => values.GetVersionAsync(key, stop).AsTask(), cancellationToken));

    public ValueTask<WinningWrite?> GetWinningWriteAsync(
        string key, CancellationToken cancellationToken = default) => new(CallAsync(
        (values, stop) => values.Winners().GetWinningWriteAsync(key, stop).AsTask(),
        cancellationToken));

    public Task<IReadOnlyList<LatestValue<T>>> ListAsync(
        string prefix = "", string? after = null, int limit = int.MaxValue,
        CancellationToken cancellationToken = default) => CallAsync(
        (values, stop) => values.ListAsync(prefix, after, limit, stop), cancellationToken);

    public Task<IReadOnlyList<LatestValue<T>>> ListMatchingAsync(
        string pattern, string? after = null, int limit = int.MaxValue,
        CancellationToken cancellationToken = default) => CallAsync(
        (values, stop) => values.ListMatchingAsync(pattern, after, limit, stop), cancellationToken);

    public IAsyncEnumerable<LatestChange<T>> WatchAsync(
        string prefix = "", CancellationToken cancellationToken = default) =>
        FollowAsync((values, stop) => values.WatchAsync(prefix, stop), cancellationToken);

    public IAsyncEnumerable<IReadOnlyList<LatestChange<T>>> WatchBatchesAsync(
        string prefix = "", CancellationToken cancellationToken = default) =>
        FollowAsync((values, stop) => values.WatchBatchesAsync(prefix, stop), cancellationToken);

    public ValueTask<bool> IsCurrentAsync<TMessage>(
        Message<TMessage> message, CancellationToken cancellationToken = default)
        where TMessage : notnull => new(CallAsync(
        (values, stop) => values.IsCurrentAsync(message, stop).AsTask(), cancellationToken));

    public ValueTask<bool> FollowsCurrentAsync<TMessage>(
        Message<TMessage> message, CancellationToken cancellationToken = default)
        where TMessage : notnull => new(CallAsync(
        (values, stop) => values.FollowsCurrentAsync(message, stop).AsTask(), cancellationToken));

    public ValueTask<WinningWrite?> GetSupersedingAsync<TBody>(
        Message<TBody> message, CancellationToken cancellationToken = default)
        where TBody : notnull => new(CallAsync(
        (values, stop) => values.Winners().GetSupersedingAsync(message, stop).AsTask(),
        cancellationToken));

    public async Task<bool> WaitForCatchUpAsync(CancellationToken cancellationToken = default)
    {
        await node.WaitForTopicAsync(topic, cancellationToken).ConfigureAwait(false);
        return await CallAsync(
            (values, stop) => values.WaitForCatchUpAsync(stop), cancellationToken)
            .ConfigureAwait(false);
    }

    public Task<LatestStatus> GetStatusAsync(CancellationToken cancellationToken = default) =>
        CallAsync((values, stop) => values.GetStatusAsync(stop), cancellationToken);

    public async Task SnapshotAsync(
        bool acceptGap = false, CancellationToken cancellationToken = default)
    {
        var opened = await OpenAsync(cancellationToken).ConfigureAwait(false);
        await opened.Values.SnapshotAsync(acceptGap, cancellationToken).ConfigureAwait(false);
    }

    private async Task<TResult> CallAsync<TResult>(
        Func<ILatestValues<T>, CancellationToken, Task<TResult>> call, CancellationToken stop)
    {
        var opened = await OpenAsync(stop).ConfigureAwait(false);
        return await call(opened.Values, stop).ConfigureAwait(false);
    }

    /// <summary>In a topic that has replaced the watched one, the watch begins again.</summary>
    private async IAsyncEnumerable<TItem> FollowAsync<TItem>(
        Func<ILatestValues<T>, CancellationToken, IAsyncEnumerable<TItem>> watch,
        [EnumeratorCancellation] CancellationToken stop)
    {
        await node.WaitForTopicAsync(topic, stop).ConfigureAwait(false);
        for (var hasEnded = false; !hasEnded;)
        {
            var opened = await OpenAsync(stop).ConfigureAwait(false);
            var items = watch(opened.Values, stop).GetAsyncEnumerator(stop);
            await using (items.ConfigureAwait(false))
            {
                while (await MoveNextAsync().ConfigureAwait(false))
                {
                    yield return items.Current;
                }
            }

            async Task<bool> MoveNextAsync()
            {
                try
                {
                    hasEnded = !await items.MoveNextAsync().ConfigureAwait(false);
                    return !hasEnded;
                }
                catch (GossipException e) when (
                    e.Code is GossipErrorCodes.TopicUnknown or GossipErrorCodes.TopicBusy)
                {
                    if (ReferenceEquals(await OpenAsync(stop).ConfigureAwait(false), opened))
                    {
                        throw;
                    }

                    return false;
                }
            }
        }
    }

    /// <summary>A topic that was left stays closed, so that no reader creates it again.</summary>
    private async ValueTask<Opened> OpenAsync(CancellationToken stop)
    {
        var opened = _opened;
        if (opened is null)
        {
            await node.HubTopics.WaitBrieflyAsync(topic, stop).ConfigureAwait(false);
        }
        else if (IsCurrent(opened.Topic)
            || !await node.WaitForRenameAsync(opened.Topic.Topic.Name, stop).ConfigureAwait(false))
        {
            return opened;
        }

        var name = await node.UseAsync(topic, stop).ConfigureAwait(false);
        var latest = await node.Latest.OpenAsync(node.GetTopic(name), options, stop)
            .ConfigureAwait(false);
        return _opened = new(latest, new(node, latest, options.ChosenWait));
    }

    private bool IsCurrent(LatestTopic latest) => node.Find(latest.Topic.Name) == latest.Topic
        && node.Latest.Find(latest.Topic.Id) == latest;

    private sealed record Opened(LatestTopic Topic, LatestValues<T> Values);
}
