using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// The path of every message that an application publishes. <see cref="BatchWriter"/> serializes
/// and validates it, <see cref="HeaderReview"/> warns of probable mistakes,
/// <see cref="KeyOrder"/> catches up with a shared database, <see cref="RepeatFinder"/> identifies
/// a retry, <see cref="Publisher"/> commits it, and <see cref="PeerWait"/> waits for peers.
/// Thread-safe.
/// </summary>
internal sealed class OutgoingPipeline(
    BatchWriter writer, HeaderReview headers, RepeatFinder repeats, Publisher publisher,
    PeerWait peers, IReadOnlyList<IScheduleStore> schedules)
{
    private static readonly PublishOptions InOrder = new() { SkipsCatchUp = true };

    private readonly MessageIdLocks _locks = new();

    /// <summary>Callers use it first, so that an invalid call does not join a topic.</summary>
    public BatchWriter Writer => writer;

    public HeaderReview Headers => headers;

    /// <summary>Null unless the node has a seat in a shared database.</summary>
    public KeyOrder? Order { get; init; }

    private IScheduleStore Schedules => schedules is [var only] ? only : throw new GossipException(
        GossipErrorCodes.WriteRefused,
        "Nothing was published, because this node was built without delayed messages.");

    /// <summary>Returns a message as it would be committed now.</summary>
    /// <exception cref="GossipException">The message could not be published.</exception>
    public SerializedMessage Serialize(string topic, OutgoingMessage message) =>
        Serialize(topic, message, writer, headers);

    /// <summary>The same with only the steps that need no running node.</summary>
    public static SerializedMessage Serialize(
        string name, OutgoingMessage message, BatchWriter writer, HeaderReview headers)
    {
        DurableFeature.Outboxes.ThrowIfInMemory(name);
        var topic = TopicText.Validate(name);

        // An id from a handler would later count as the caller's, and could then conflict.
        var batch = writer.WriteEach(topic, [message], PublishOptions.Default, handler: null);
        var written = batch.Messages[0];
        headers.Apply(new(default, topic), written);
        var payload = headers.AddTrace(topic, [written.Payload], PublishOptions.Default)[0];
        var all = payload.Headers.DistinctBy(header => header.Key).ToDictionary();
        if (written.IdSource == IdSource.None)
        {
            // The same holds for an id that came with the headers of another message.
            all.Remove(Payload.MessageIdHeader);
        }

        return new(payload.Data.ToArray(), all);
    }

    /// <summary>The fast path for one validated payload without options.</summary>
    public Task<Receipt> PublishAsync(TopicRef topic, Payload payload, CancellationToken stop) =>
        CommitOneAsync(topic, headers.Apply(topic, payload, PublishOptions.Default), stop);

    /// <summary>The same for a message; see <see cref="OutgoingBatch.FitsFastPath"/>.</summary>
    public Task<Receipt> PublishAsync(
        TopicRef topic, OutgoingPayload message, CancellationToken stop)
    {
        headers.Apply(topic, message);
        return CommitOneAsync(topic, message.Payload, stop);
    }

    /// <summary>Publishes the messages of a call in order, and returns their receipts.</summary>
    /// <exception cref="GossipException">…-conflict, acks-missing, store-…, stopped.</exception>
    public Task<ImmutableArray<Receipt>> PublishAsync(
        TopicRef topic, OutgoingBatch batch, CancellationToken stop) =>
        batch.Messages.Length == 0 ? Task.FromResult(ImmutableArray<Receipt>.Empty)
        : MessageTracing.IsOn ? TraceAsync(topic, batch, stop)
        : RunAsync(topic, batch, stop);

    private static bool HasKey(Payload payload) => payload.HeaderOf(Buckets.KeyHeader) is not null;

    /// <summary>A delayed message gets its place in the order when it is due.</summary>
    private static bool HasKey(OutgoingBatch batch) =>
        Array.Exists(batch.Messages, message => !message.IsDelayed && HasKey(message.Payload));

    private Task<Receipt> CommitOneAsync(TopicRef topic, Payload payload, CancellationToken stop) =>
        Order?.MustWait(topic.Id, HasKey(payload)) == true
            ? CommitOneInOrderAsync(topic, payload, stop)
            : CommitOneNowAsync(topic, payload, PublishOptions.Default, stop);

    private Task<Receipt> CommitOneInOrderAsync(
        TopicRef topic, Payload payload, CancellationToken stop) => Order!.WriteAsync(
        topic.Id, HasKey(payload), () => CommitOneNowAsync(topic, payload, InOrder, stop), stop);

    private Task<Receipt> CommitOneNowAsync(
        TopicRef topic, Payload payload, PublishOptions options, CancellationToken stop)
    {
        if (!MessageTracing.IsOn && publisher.TryPublishAsync(topic.Id, payload) is { } committed)
        {
            return committed.WaitAsync(stop);
        }

        var batch = OutgoingBatch.Of([payload], options);
        return FirstAsync(PublishAsync(topic, batch, stop));

        static async Task<Receipt> FirstAsync(Task<ImmutableArray<Receipt>> all) =>
            (await all.ConfigureAwait(false))[0];
    }

    private Task<ImmutableArray<Receipt>> TraceAsync(
        TopicRef topic, OutgoingBatch batch, CancellationToken stop) => MessageTracing.PublishAsync(
            topic.Name, OutgoingPayload.PayloadsOf(batch.Messages),
            () => RunAsync(topic, batch, stop), static receipts => MessageOrigin.IdOf(receipts[0]));

    private Task<ImmutableArray<Receipt>> RunAsync(
        TopicRef topic, OutgoingBatch batch, CancellationToken stop)
    {
        if (!batch.AllowsEarlyPush)
        {
            return CommitAndWaitAsync(topic, batch, earlyCaller: null, stop);
        }

        var caller = new CallerWatch();
        return caller.Follow(CommitAndWaitAsync(topic, batch, caller.Continued, stop));
    }

    private async Task<ImmutableArray<Receipt>> CommitAndWaitAsync(
        TopicRef topic, OutgoingBatch batch, Task? earlyCaller, CancellationToken stop)
    {
        try
        {
            foreach (var message in batch.Messages)
            {
                headers.Apply(topic, message);
            }

            var mustWait =
                !batch.Options.SkipsCatchUp && Order?.MustWait(topic.Id, HasKey(batch)) == true;
            var stored = mustWait
                ? StoreInOrderAsync(topic, batch, earlyCaller, stop)
                : StoreAsync(topic, batch, earlyCaller, stop);
            var receipts = await stored.ConfigureAwait(false);
            batch.Options.OnStored?.Invoke(receipts);
            return await peers.WaitAsync(topic.Id, receipts, batch.Options, stop)
                .ConfigureAwait(false);
        }
        catch when (batch.Handler is { } handler)
        {
            handler.KeepForRetry(topic.Name, batch.Messages);
            throw;
        }
    }

    private Task<ImmutableArray<Receipt>> StoreInOrderAsync(
        TopicRef topic, OutgoingBatch batch, Task? earlyCaller, CancellationToken stop) =>
        Order!.WriteAsync(
            topic.Id, HasKey(batch), () => StoreAsync(topic, batch, earlyCaller, stop), stop);

    private Task<ImmutableArray<Receipt>> StoreAsync(
        TopicRef topic, OutgoingBatch batch, Task? earlyCaller, CancellationToken stop) =>
        batch.HasIds
            ? IdentifyAndCommitAsync(topic, batch, stop).ObserveFailure().WaitAsync(stop)
            : CommitAsync(topic, batch.Messages, batch.Options, earlyCaller, stop, stop);

    private async Task<ImmutableArray<Receipt>> IdentifyAndCommitAsync(
        TopicRef topic, OutgoingBatch batch, CancellationToken stop)
    {
        var (messages, options, _) = batch;
        var ids = await repeats.ListIdsAsync(topic, batch, stop).ConfigureAwait(false);
        using var held = await _locks.AcquireAsync(ids.Reserved, stop).ConfigureAwait(false);
        var warning = await repeats.MarkRepeatsAsync(topic, ids, options, stop)
            .ConfigureAwait(false);

        // A commit goes on without its caller, and its ids must stay locked until it has ended.
        var delayed =
            Array.FindAll(messages, m => m is { IsDelayed: true, Receipt: null, Original: null });
        if (delayed.Length > 0)
        {
            await Schedules.StoreAsync(topic, delayed).ConfigureAwait(false);
        }

        if (Array.Exists(messages, m => m is { IdSource: IdSource.Caller, KeepsFirstTime: true }))
        {
            headers.Warn(topic.Name, HeaderReview.ReusedTimerWarning, options);
        }

        var unknown = Array.FindAll(messages, m => m is { Receipt: null, Original: null });
        var written = await CommitAsync(
                topic, unknown, options, earlyCaller: null, CancellationToken.None, stop)
            .ConfigureAwait(false);
        for (var i = 0; i < unknown.Length; i++)
        {
            unknown[i].Receipt = written[i];
        }

        batch.Handler?.NoteStored(topic.Id, messages);
        if (warning is not null)
        {
            headers.Warn(topic.Name, warning, options, MessageOrigin.IdOf(messages[0].Receipt!));
        }

        return [.. messages.Select(message => (message.Original ?? message).Receipt!)];
    }

    /// <summary>
    /// Commits messages in as few entries as possible. Each entry waits for the previous one, so
    /// that it cannot overtake one that fails.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="messages">The messages to write.</param>
    /// <param name="options">The options of the call.</param>
    /// <param name="earlyCaller">See <see cref="IPublishCall.OfMany"/>.</param>
    /// <param name="abandon">Ends the wait for a commit that has begun.</param>
    /// <param name="stop">Prevents further commits.</param>
    private Task<ImmutableArray<Receipt>> CommitAsync(
        TopicRef topic, OutgoingPayload[] messages, PublishOptions options, Task? earlyCaller,
        CancellationToken abandon, CancellationToken stop)
    {
        var payloads = OutgoingPayload.PayloadsOf(messages);
        var usesIdsAsKeys = options.HasPermanentIds && !repeats.IsIndexed;

        // Most calls fit into one entry, and need no asynchronous method of their own.
        return messages.Length > 0 && CountFrom(0) == messages.Length
            ? CommitEntryAsync(..)
            : CommitInTurnAsync();

        int CountFrom(int first) => usesIdsAsKeys ? 1
            : options.Key is not null ? messages.Length
            : PayloadListSize.CountForEntry(payloads.AsSpan()[first..]);

        async Task<ImmutableArray<Receipt>> CommitInTurnAsync()
        {
            var receipts = ImmutableArray.CreateBuilder<Receipt>(messages.Length);
            for (int first = 0, end; first < messages.Length; first = end)
            {
                end = first + CountFrom(first);
                receipts.AddRange(await CommitEntryAsync(first..end).ConfigureAwait(false));
            }

            return receipts.DrainToImmutable();
        }

        Task<ImmutableArray<Receipt>> CommitEntryAsync(Range part)
        {
            stop.ThrowIfCancellationRequested();
            var how = usesIdsAsKeys
                ? options with { Key = new(messages[part.Start].Options.MessageId!) }
                : options;
            var entry = headers.AddTrace(topic.Name, payloads[part], options);

            // The caller cannot continue before its last entry, so no earlier one waits for it.
            var isLast = part.End.GetOffset(messages.Length) == messages.Length;
            var caller = isLast || earlyCaller is null ? earlyCaller : Task.CompletedTask;
            return publisher.PublishAsync(topic.Id, entry, how, caller, abandon);
        }
    }
}
