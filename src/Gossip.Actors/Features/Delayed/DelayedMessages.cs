using System.Collections.Immutable;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Features.Delayed.Recurring;
using Gossip.Actors.Features.Latest;

namespace Gossip.Actors.Features.Delayed;

/// <summary>
/// Stores and cancels the schedules of delayed messages. Each topic has them in a latest-value
/// topic of its own, from which a <see cref="ScheduleRunner"/> publishes them. Thread-safe.
/// </summary>
internal sealed partial class DelayedMessages : IScheduleStore
{
    /// <summary>So many fit into one entry, however long their names are.</summary>
    private const int CancellationsPerWrite = 512;

    private readonly GossipNode _node;
    private readonly MessageIdIndex _published;
    private readonly OutgoingPipeline _outgoing;
    private readonly ScheduleParts _parts;
    private readonly ScheduleTopics _topics;
    private readonly DeliveryWatermarks _watermarks;

    public DelayedMessages(
        GossipNode node, NodeFrame frame, ActionGates gates, TopicAdministration administration,
        MessagePipelines messaging)
    {
        _node = node;
        _parts = new(node, frame.Node, frame.Facts, gates, new(frame.Topics, frame.Facts));
        _published = messaging.Ids;
        _watermarks = frame.Watermarks;
        _outgoing = messaging.Outgoing;
        _topics = new(_node, frame.Topics, administration, _parts);
        Recurring = new(_parts, _topics);

        frame.Roles.Add<IScheduleStore>(this);
        frame.Roles.Add<IEffectRecipient>(_topics);
        frame.Roles.Add<ITopicConsumer>(Recurring);
        frame.Lifecycle.OnStart(StartStage.Intake, _topics.StartAll);
        frame.Lifecycle.OnStart(StartStage.Intake, Recurring.Start);
    }

    public RecurringMessages Recurring { get; }

    public ApplicationOutboxes Outboxes { get; } = new();

    /// <summary>It reads the schedules themselves, because the queues follow them with a delay.
    /// </summary>
    public async Task<IEnumerable<PendingWork>> FindPendingWorkAsync(
        Func<TopicName, bool> selects, CancellationToken stop)
    {
        var work = await Recurring.FindPendingWorkAsync(stop).ConfigureAwait(false);
        foreach (var topic in _topics.Sources.Where(source => selects(source.Name)))
        {
            var waiting = await ListAsync(topic, null, int.MaxValue, stop).ConfigureAwait(false);
            var now = _node.Time.GetUtcNow();
            if (waiting.Count(schedule => schedule.DueAt <= now) is > 0 and var due)
            {
                var text = $"Topic '{topic.Name}' has delayed messages that are due ({due}).";
                work.Add(new(topic.Name, text));
            }
        }

        return work;
    }

    public async Task StoreAsync(TopicRef topic, OutgoingPayload[] messages)
    {
        var clock = _parts.Context.Clock.Judge();
        _parts.Permissions.ThrowUnlessWriter(topic, _node.Did);
        var values = await _topics.OpenAsync(topic).ConfigureAwait(false);
        await CatchUpAsync(topic).ConfigureAwait(false);
        var payloads = _outgoing.Headers.AddTrace(
            topic.Name, OutgoingPayload.PayloadsOf(messages), messages[0].Options);
        var writes = new LatestWrite[messages.Length];
        foreach (var (index, payload) in payloads.Index())
        {
            if (SchedulePermissions.RefusalOf(topic, payload) is { } refusal)
            {
                throw new GossipException("delay-invalid", refusal);
            }

            var write = Schedule.CreateWrite(payload, index);
            if (Schedule.KeyOf(payload) is { } key)
            {
                var replaced = await values.GetVersionAsync(key).ConfigureAwait(false);

                // It also beats a row that has replaced the same write, and has yet to be relayed.
                write = write with { Version = NextVersion(topic, key, replaced + 1) };
            }
            else if (await values.GetAsync(write.Key!).ConfigureAwait(false) is { } waiting)
            {
                writes[index] = Repeat(new(waiting), messages[index]);
                messages[index].KeepsFirstTime = true;
                continue;
            }

            writes[index] = write;
            if (messages[index].Options is { Delay: { Ticks: > 0 } delay }
                && MessageExpiry.Parse(payload.HeaderOf(Payload.DueHeader)) is { } dueAt)
            {
                _topics.QueueOf(topic.Id).BeginDelay(
                    write.Key!, dueAt.ToUnixTimeMilliseconds(), delay, clock);
            }
        }

        var schedules = CompanionTopics.SchedulesOf(topic.Id);
        var receipts = await WriteAsync(schedules, writes).ConfigureAwait(false);
        foreach (var (message, write, receipt) in messages.Zip(writes, receipts))
        {
            var due = MessageExpiry.Parse(write.Message.Headers![Payload.DueHeader])!.Value;
            message.Receipt = receipt with
            {
                Position = 0,
                Schedule = new(schedules.Id, write.Key!, due),
            };
        }
    }

    /// <inheritdoc cref="IGossipPublisher.CancelDelayedAsync"/>
    public async Task<bool> CancelAsync(TopicRef topic, string id, CancellationToken stop)
    {
        _parts.Permissions.ThrowUnlessWriter(topic, _node.Did);
        await _topics.OpenAsync(topic).ConfigureAwait(false);
        var rows = await Outboxes.ListTimersAsync(topic.Name, id, stop).ConfigureAwait(false);
        await CatchUpAsync(topic).AbandonOn(stop).ConfigureAwait(false);
        UInt128[] hashes = [IdentifiedMessage.HashOf(topic.Id, id)];
        using var held = await _parts.Locks.AcquireAsync(hashes, stop).ConfigureAwait(false);
        var until = await FindWaitAsync(topic, id, rows, stop).ConfigureAwait(false);

        // The deletion is written in any case, because the schedule may still be on its way here.
        var version = NextVersion(topic, id, rows.Max(row => row.Version));
        await WriteAsync(
                CompanionTopics.SchedulesOf(topic.Id),
                [LatestWrite.Delete(id) with { Version = version }])
            .ConfigureAwait(false);
        return until > _node.Time.GetUtcNow();
    }

    /// <summary>
    /// Cancels messages that are being erased, and replaces the snapshots that contain any.
    /// </summary>
    /// <returns>The writes of those that were waiting.</returns>
    public async Task<KeyedWrite[]> CancelAllAsync(
        TopicRef topic, Func<KeyedWrite, bool> selects, CancellationToken stop)
    {
        if (await ReadAsync(topic, stop).ConfigureAwait(false) is not { } view)
        {
            return [];
        }

        var waiting = view.ListWinners().Where(IsSelected).ToArray();
        var schedules = CompanionTopics.SchedulesOf(topic.Id);
        foreach (var some in waiting.Chunk(CancellationsPerWrite))
        {
            _parts.Permissions.ThrowUnlessWriter(topic, _node.Did);
            var hashes = Array.ConvertAll(some, w => IdentifiedMessage.HashOf(topic.Id, w.Key));
            var deletions = Array.ConvertAll(
                some, each => LatestWrite.Delete(each.Key) with { Version = each.Version + 1 });
            using var held = await _parts.Locks.AcquireAsync(hashes, stop).ConfigureAwait(false);
            await WriteAsync(schedules, deletions).ConfigureAwait(false);
        }

        if (view.HasInSnapshot(IsSelected) && FindOpen(topic) is { } open)
        {
            await open.SnapshotAsync(acceptGap: false, stop).ConfigureAwait(false);
        }

        return waiting;

        bool IsSelected(KeyedWrite write) => !write.IsDeletion && selects(write);
    }

    /// <summary>Finds the entries that were published with the ids of delayed messages.</summary>
    public async Task<IEnumerable<EntryId>> FindPublishedAsync(
        TopicRef topic, IEnumerable<string> ids, CancellationToken stop)
    {
        UInt128[] hashes = [.. ids.Select(id => IdentifiedMessage.HashOf(topic.Id, id))];
        var found = await _published.FindAsync(topic, hashes, false, stop).ConfigureAwait(false);
        return found.SelectMany(copies => copies).Select(copy => copy.Receipt.Entry).Distinct();
    }

    /// <summary>Says whether a cancellation would now find a message that waits.</summary>
    public async Task<bool> IsWaitingAsync(TopicRef topic, string id, CancellationToken stop)
    {
        await ReadAsync(topic, stop).ConfigureAwait(false);
        var until = await FindWaitAsync(topic, id, [], stop).ConfigureAwait(false);
        if (until is null)
        {
            var rows = await Outboxes.ListTimersAsync(topic.Name, id, stop).ConfigureAwait(false);
            until = await FindWaitAsync(topic, id, rows, stop).ConfigureAwait(false);
        }

        return until > _node.Time.GetUtcNow();
    }

    /// <summary>Returns a page of the waiting messages in the order of their names.</summary>
    public async Task<Schedule[]> ListAsync(
        TopicRef topic, string? after, int limit, CancellationToken stop)
    {
        var name = CompanionTopics.SchedulesOf(topic.Id).Name;
        if (_node.Find(name) is null)
        {
            return [];
        }

        var values = await _node.OpenLatestAsync(name.Value, null, stop).ConfigureAwait(false);
        var page = await values.ListAsync("", after, limit, stop).ConfigureAwait(false);
        return [.. page.Select(value => new Schedule(value))];
    }

    /// <summary>Joins the schedules of a topic with its rows in the outboxes.</summary>
    /// <param name="topic">The topic, which need not be joined.</param>
    /// <param name="rows">Its part of the result of <see cref="ListRowsAsync"/>.</param>
    /// <param name="stop">Cancels the read.</param>
    public async Task<WaitingMessages> ReadWaitingAsync(
        TopicName topic, IEnumerable<OutboxTimer> rows, CancellationToken stop)
    {
        LatestTopic? open = null;
        if (_node.Find(topic) is { } joined
            && _node.Find(CompanionTopics.SchedulesOf(joined.Id).Name) is { } schedules)
        {
            await _node.OpenLatestAsync(schedules.Name.Value, null, stop).ConfigureAwait(false);
            open = FindOpen(joined);
        }

        return new(topic, open, rows.ToLookup(row => row.Name, StringComparer.Ordinal));
    }

    /// <summary>A write must replace what another instance has just written for its id or key.
    /// </summary>
    private async Task CatchUpAsync(TopicRef topic)
    {
        if (FindOpen(topic) is { } open)
        {
            await open.Stamper.WaitForClockAsync(default).ConfigureAwait(false);
        }

        await (_node.Seats?.CatchUp.CatchUpAsync(CompanionTopics.SchedulesOf(topic.Id).Id)
            ?? Task.CompletedTask).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the time before which a cancellation stops a message, or null if none waits. The
    /// lock holds a schedule back, but a relay may be publishing a row from its due time on.
    /// </summary>
    private async Task<DateTimeOffset?> FindWaitAsync(
        TopicRef topic, string id, OutboxTimer[] rows, CancellationToken stop)
    {
        if (FindOpen(topic) is not { } open)
        {
            return rows.Max(row => row.DueAt);
        }

        var values = await _topics.OpenAsync(topic).ConfigureAwait(false);
        return await values.GetAsync(id, stop).ConfigureAwait(false) is { } value
            && !rows.Any(row => row.Version > value.Version)
            && !await IsPublishedAsync(topic, new(value), stop).ConfigureAwait(false)
            ? DateTimeOffset.MaxValue
            : rows.Where(row => !IsOverridden(open.View, row.Outbox, row.Name, row.Version))
                .Max(row => row.DueAt);
    }

    private async Task<bool> IsPublishedAsync(
        TopicRef topic, Schedule schedule, CancellationToken stop)
    {
        UInt128[] hashes = [IdentifiedMessage.HashOf(topic.Id, schedule.MessageId)];
        var found = await _published.FindAsync(topic, hashes, false, stop).ConfigureAwait(false);
        return found[0].Any(message => message.Content == ContentOf(schedule));
    }

    /// <summary>
    /// Unlike a public write, this returns the entries for which peers are awaited, and takes no
    /// message ids from a running handler. The caller has just read the keys, so it is up to date.
    /// </summary>
    private Task<ImmutableArray<Receipt>> WriteAsync(TopicRef schedules, LatestWrite[] writes)
    {
        var open = _node.Latest.Find(schedules.Id) ?? throw CallErrors.TopicLeft;
        var options = open.Limit.Guard(PublishOptions.ForSchedules);
        var batch = _outgoing.Writer.WriteEach(
            schedules.Name, open.Stamper.Stamp(writes), options, handler: null);
        return _outgoing.PublishAsync(schedules, batch, CancellationToken.None);
    }

    /// <summary>A retry writes the first schedule again, to have an entry that peers can confirm.
    /// </summary>
    private static LatestWrite Repeat(Schedule first, OutgoingPayload retry) =>
        first.DueAt is not null && ContentOf(first) == IdentifiedMessage.ContentOf(retry.Payload)
            ? first.CreateRewrite()
            : throw new GossipException(
                "message-id-conflict",
                $"A delayed message with the id '{first.Name}' and other content is waiting. "
                + "Nothing was published. To replace a message, use a DelayKey instead of an id.");

    private static UInt128 ContentOf(Schedule schedule) =>
        IdentifiedMessage.ContentOf(schedule.Message);
}
