using System.Collections.Immutable;
using System.Numerics;
using System.Runtime.CompilerServices;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.Latest.Rules;

namespace Gossip.Actors.Api;

/// <summary>A latest-value topic as one caller uses it, with values of one type.</summary>
/// <param name="node">The node that has the values.</param>
/// <param name="topic">The open topic.</param>
/// <param name="waitsForCatchUp">See <see cref="LatestOptions.ChosenWait"/>.</param>
internal sealed class LatestValues<T>(GossipNode node, LatestTopic topic, bool? waitsForCatchUp)
    : ILatestValues<T>, IWinningWrites
    where T : notnull
{
    private volatile bool _mustWait = waitsForCatchUp != false;
    private long _unreadable;

    public string Topic { get; } = topic.Topic.Name.Value;

    /// <summary>Whether the writer catches up by itself, and paces its own writes.</summary>
    private bool SkipsCatchUp { get; init; }

    public LatestValues<T> WithoutCatchUp() =>
        new(node, topic, waitsForCatchUp) { SkipsCatchUp = true };

    public Task<PublishReceipt> PutAsync(
        string key, T value, PublishOptions? options = null,
        CancellationToken cancellationToken = default) =>
        PublishAsync(key, value, isDeletion: false, options, cancellationToken);

    public Task<PublishReceipt> DeleteAsync(
        string key, PublishOptions? options = null,
        CancellationToken cancellationToken = default) =>
        PublishAsync(key, Array.Empty<byte>(), isDeletion: true, options, cancellationToken);

    public async Task<IReadOnlyList<PublishReceipt>> WriteAsync(
        IEnumerable<LatestWrite> writes, PublishOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(writes);
        LatestWrite[] all = [.. writes];
        topic.Follower.ThrowIfClosed();
        using var reserved = Reserve(
            () => all.Sum(w => w is null ? 0 : SizeOf(w.Message.Value, w.Message.DeclaredType)),
            options, cancellationToken);
        return await WriteInOrderAsync(
                options, () => WriteNowAsync(all, options, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
    }

    public async ValueTask<LatestValue<T>?> GetAsync(
        string key, CancellationToken cancellationToken = default)
    {
        await PrepareReadAsync(cancellationToken).ConfigureAwait(false);
        if (topic.View.FindValue(key) is not { } write)
        {
            return null;
        }

        var value = Decode(write, out var error);
        return error is null ? value : throw error;
    }

    public async ValueTask<long?> GetVersionAsync(
        string key, CancellationToken cancellationToken = default)
    {
        await PrepareReadAsync(cancellationToken).ConfigureAwait(false);
        return topic.View.FindWinner(key)?.Version;
    }

    public async ValueTask<WinningWrite?> GetWinningWriteAsync(
        string key, CancellationToken cancellationToken = default)
    {
        await PrepareReadAsync(cancellationToken).ConfigureAwait(false);
        return Describe(topic.View.FindWinner(key));
    }

    public async Task<IReadOnlyList<LatestValue<T>>> ListAsync(
        string prefix = "", string? after = null, int limit = int.MaxValue,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return await FillPageAsync(
            (last, room) => topic.View.List(prefix, last, room), after, limit, cancellationToken)
            .ConfigureAwait(false);
    }

    public async Task<IReadOnlyList<LatestValue<T>>> ListMatchingAsync(
        string pattern, string? after = null, int limit = int.MaxValue,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        var parsed = new KeyPattern(pattern);
        return await FillPageAsync(
            (last, room) => topic.View.List(parsed, last, room), after, limit, cancellationToken)
            .ConfigureAwait(false);
    }

    public async IAsyncEnumerable<LatestChange<T>> WatchAsync(
        string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var batch in
            WatchLazilyAsync(prefix, cancellationToken).ConfigureAwait(false))
        {
            // Programs rely on it that an initial change has a value.
            foreach (var change in batch.Where(c => c is not { IsInitial: true, Current: null }))
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return change;
            }
        }
    }

    public async IAsyncEnumerable<IReadOnlyList<LatestChange<T>>> WatchBatchesAsync(
        string prefix = "", [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var batch in
            WatchLazilyAsync(prefix, cancellationToken).ConfigureAwait(false))
        {
            yield return [.. batch];
        }
    }

    public async ValueTask<bool> IsCurrentAsync<TMessage>(
        Message<TMessage> message, CancellationToken cancellationToken = default)
        where TMessage : notnull
    {
        ArgumentNullException.ThrowIfNull(message);
        if (message.Topic != Topic || !message.Headers.TryGetValue(LatestHeaders.Key, out var key))
        {
            return false;
        }

        // A reader can get an entry from the store just before the topic reports it.
        await node.ReaderOf(topic.Topic.Name)
            .WaitBeyondAsync(message.Position.Position - 1, cancellationToken)
            .ConfigureAwait(false);
        await PrepareReadAsync(cancellationToken).ConfigureAwait(false);
        return topic.View.FindWinner(key) is { } winner && winner.Dot == message.Origin.Dot
            && winner.Index == message.Position.Index;
    }

    public async ValueTask<bool> FollowsCurrentAsync<TMessage>(
        Message<TMessage> message, CancellationToken cancellationToken = default)
        where TMessage : notnull =>
        await FindSupersedingAsync(message, cancellationToken).ConfigureAwait(false) is { } winner
        && (winner.Dot == message.Origin.Dot
            ? winner.Index < message.Position.Index
            : message.Origin.Mark.Follows(winner.Dot, winner.Index));

    public async ValueTask<WinningWrite?> GetSupersedingAsync<TBody>(
        Message<TBody> message, CancellationToken cancellationToken = default)
        where TBody : notnull =>
        Describe(await FindSupersedingAsync(message, cancellationToken).ConfigureAwait(false));

    public async Task<bool> WaitForCatchUpAsync(CancellationToken cancellationToken = default)
    {
        var hasCaughtUp = await node.WaitForFirstCatchUpAsync(topic.Topic.Id, cancellationToken)
            .ConfigureAwait(false);
        var status = await GetStatusAsync(cancellationToken).ConfigureAwait(false);
        return hasCaughtUp && !status.IsIncomplete;
    }

    public async Task<LatestStatus> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        await topic.Follower.CatchUpAsync(cancellationToken).ConfigureAwait(false);
        return topic.ReadStatus();
    }

    public Task SnapshotAsync(
        bool acceptGap = false, CancellationToken cancellationToken = default) =>
        topic.SnapshotAsync(acceptGap, cancellationToken).AbandonOn(cancellationToken);

    private static WinningWrite? Describe(KeyedWrite? write) => write is null ? null : new(
        SlotText.Format(write.Dot, write.Index), write.Version, write.IsDeletion,
        new LatestValue<ReadOnlyMemory<byte>>(write, default).Headers);

    private async Task<IReadOnlyList<LatestValue<T>>> FillPageAsync(
        Func<string?, int, KeyedWrite[]> list, string? after, int limit, CancellationToken stop)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(limit);
        await PrepareReadAsync(stop).ConfigureAwait(false);

        // Values of other types leave room on the page, so it may take several rounds to fill it.
        var values = new List<LatestValue<T>>();
        while (true)
        {
            var room = limit - values.Count;
            var writes = list(after, room);
            values.AddRange(writes.Select(w => DecodeOrLog(w, out _)).OfType<LatestValue<T>>());
            if (writes.Length < room || values.Count == limit)
            {
                return values;
            }

            after = writes[^1].Key;
        }
    }

    /// <summary>Returns the winning write of a message's key, unless it is that message.</summary>
    private async ValueTask<KeyedWrite?> FindSupersedingAsync<TMessage>(
        Message<TMessage> message, CancellationToken stop)
        where TMessage : notnull
    {
        ArgumentNullException.ThrowIfNull(message);
        if (message.Topic != Topic || !message.Headers.TryGetValue(LatestHeaders.Key, out var key))
        {
            return null;
        }

        // Waiting also for later entries would cost a busy reader one read for each message.
        if ((_mustWait || !topic.Follower.HasApplied(message.Position.Position))
            && await IsCurrentAsync(message, stop).ConfigureAwait(false))
        {
            return null;
        }

        return topic.View.FindWinner(key) is { } winner
            && (winner.Dot != message.Origin.Dot || winner.Index != message.Position.Index)
                ? winner
                : null;
    }

    private PublishOptions Guard(PublishOptions? options) =>
        topic.Limit.Guard(options ?? PublishOptions.Default) with
        {
            ForbidsEarlyPush = true,
            SkipsCatchUp = true,
            IsPaced = true,
        };

    /// <summary>A write can wait for several things before it is serialized.</summary>
    private PublishBudget.Reservation Reserve(
        Func<long> measure, PublishOptions? options, CancellationToken stop) =>
        SkipsCatchUp || options?.IsPaced == true
            ? default
            : node.PublishBudget.ReserveAhead(topic.Topic.Name, measure, stop);

    private long SizeOf(object body, Type declared) => BatchWriter
        .Serialize(body, declared, PublishOptions.Default, node.Messages, default).Data.Length;

    /// <summary>A write gets its version after the node has the values of the other seats.
    /// </summary>
    private async Task<TResult> WriteInOrderAsync<TResult>(
        PublishOptions? options, Func<Task<TResult>> write, CancellationToken stop)
    {
        // Other nodes would take this write as proof that the topic is meant for latest values.
        await topic.Check.ThrowIfRefusedAsync(waitsForCatchUp != false, stop).ConfigureAwait(false);
        if (SkipsCatchUp || options?.SkipsCatchUp == true)
        {
            return await write().ConfigureAwait(false);
        }

        await topic.Stamper.WaitForClockAsync(stop).ConfigureAwait(false);
        return await (node.KeyOrder is { } order && order.MustWait(topic.Topic.Id, hasKey: true)
            ? order.WriteAsync(topic.Topic.Id, hasKey: true, write, stop)
            : write()).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<PublishReceipt>> WriteNowAsync(
        LatestWrite[] all, PublishOptions? options, CancellationToken cancellationToken)
    {
        // Only the version of a key depends on the current values.
        if (Array.Exists(all, write => write?.Key is not null))
        {
            await topic.Follower.CatchUpAsync(cancellationToken).ConfigureAwait(false);
        }

        ImmutableArray<Receipt> places = [];
        HashSet<int>? firsts = null;
        options = Guard(options) with
        {
            // A later write of a key must follow the first, which may be written again.
            IsStillInEffect = (i, place) => all[i].Key is not { } key
                || (IsWinner(key, all[i].Version, place) && (firsts ??=
                    [.. all.Index().DistinctBy(w => w.Item.Key).Select(w => w.Index)]).Contains(i)),
            Headers = options?.Headers is { } shared ? LatestStamper.WithoutStamp(shared) : null,
            OnStored = stored => places = stored,
        };
        var receipts = await node
            .PublishBatchAsync(Topic, topic.Stamper.Stamp(all), options, cancellationToken)
            .ConfigureAwait(false);
        if (!Array.Exists(all, write => write is { Key: not null, Version: not null }))
        {
            return receipts;
        }

        // The writes are stored, so the call must not fail if the values cannot be read now.
        await Task.Run(() => topic.Follower.CatchUpAsync(default).AsTask(), CancellationToken.None)
            .WaitOrAbandonAsync(cancellationToken).ConfigureAwait(false);
        return
        [
            .. receipts.Select(
                (receipt, i) => receipt with { IsSuperseded = HasLost(all[i], places[i]) }),
        ];
    }

    private async Task<PublishReceipt> PublishAsync<TBody>(
        string key, TBody body, bool isDeletion, PublishOptions? options, CancellationToken stop)
        where TBody : notnull
    {
        using var reserved = Reserve(() => SizeOf(body, typeof(TBody)), options, stop);
        return await WriteInOrderAsync(
                options, () => PublishNowAsync(key, body, isDeletion, options, stop), stop)
            .ConfigureAwait(false);
    }

    private async Task<PublishReceipt> PublishNowAsync<TBody>(
        string key, TBody body, bool isDeletion, PublishOptions? options, CancellationToken stop)
        where TBody : notnull
    {
        await topic.Follower.CatchUpAsync(stop).ConfigureAwait(false);
        var guarded =
            Guard(options) with { IsStillInEffect = (_, place) => IsWinner(key, null, place) };
        var stamped = topic.Stamper.Stamp(key, isDeletion, guarded);
        return await node.PublishAsync(Topic, body, stamped, stop).ConfigureAwait(false);
    }

    private bool IsWinner(string key, long? version, Receipt place) =>
        topic.View.FindWinner(key) is { } winner && (version is null || version == winner.Version)
        && (winner.Dot, winner.Index) == (place.Dot, place.Index);

    private bool HasLost(LatestWrite write, Receipt place) =>
        write is { Key: { } key, Version: { } version } && place.Schedule is null
        && topic.View.FindWinner(key) is { } winner && winner.Version >= version
        && (winner.Dot, winner.Index) != (place.Dot, place.Index);

    /// <summary>A batch is decoded while it is read, because it can have all values.</summary>
    private async IAsyncEnumerable<IEnumerable<LatestChange<T>>> WatchLazilyAsync(
        string prefix, [EnumeratorCancellation] CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        await node.StoreWaits.RepeatAsync(() => PrepareReadAsync(stop).AsTask(), stop)
            .ConfigureAwait(false);
        await foreach (var (number, batch) in
            topic.View.WatchAsync(prefix, stop).Index().ConfigureAwait(false))
        {
            yield return batch.Select(item => ChangeOf(item.Key, item.Value, number == 0))
                .Where(change => change is not { IsInitial: true, IsDeleted: true });
        }
    }

    private LatestChange<T> ChangeOf(string key, KeyedWrite? write, bool isInitial)
    {
        GossipException? error = null;
        var value = write is null ? null : DecodeOrLog(write, out error);
        return new(key, value) { IsInitial = isInitial, Error = error };
    }

    private async ValueTask PrepareReadAsync(CancellationToken stop)
    {
        if (_mustWait)
        {
            // After a timeout, reads must wait again when a member begins to send the topic.
            var report = await node.Conditions.WaitWhileAsync(topic.Topic.Id, Delays, stop)
                .ConfigureAwait(false);
            _mustWait = !report.HasCaughtUp;
        }

        await topic.Check.ThrowIfRefusedAsync(waits: false, stop).ConfigureAwait(false);
        await topic.Follower.CatchUpAsync(stop).ConfigureAwait(false);
    }

    private bool Delays(FitnessReport report) =>
        waitsForCatchUp == true ? report.IsFirstWait : node.Conditions.DelaysAnswers(report);

    private LatestValue<T>? Decode(KeyedWrite write, out GossipException? error) =>
        new MessageReader<T>(node.Messages).ReadValue(write.Content, out error) is T value
            ? new(write, value)
            : null;

    /// <summary>All values of a topic can be unreadable, so they are logged ever more rarely.
    /// </summary>
    private LatestValue<T>? DecodeOrLog(KeyedWrite write, out GossipException? error)
    {
        var value = Decode(write, out error);
        var count = error is null ? 0 : Interlocked.Increment(ref _unreadable);
        if (BitOperations.IsPow2(count))
        {
            node.Logger.LatestValueUnreadable(Topic, count, write.Dot, error!.Message);
        }

        return value;
    }
}
