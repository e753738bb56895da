using System.Runtime.CompilerServices;
using Akka.Actor;

namespace Gossip.Actors.Api.Adapters.Outbox;

/// <summary>
/// Shows an outbox to the node's <see cref="ReaderWatch"/>. It lasts as long as the
/// supervisor of the outbox, because each failure ends the outbox's actor.
/// </summary>
internal sealed class OutboxWatch
{
    /// <summary>The table can create a value twice, and each watch registers with the node.
    /// </summary>
    private static readonly ConditionalWeakTable<IActorRef, Lazy<OutboxWatch>> BySupervisor = [];

    private readonly ReaderProgress _progress;
    private long _record;
    private int _events;
    private volatile bool _hasWork;
    private volatile bool _isQuerying;
    private volatile bool _mayMissEvents;

    private OutboxWatch(IActorRef supervisor, IGossipPublisher publisher, OutboxOptions options)
    {
        _progress = new(ReaderKind.Outbox, options.Name);
        _ = WatchAsync(supervisor, publisher, options);
    }

    /// <summary>Whether a batch is unfinished, or the outbox has failed and cannot tell.</summary>
    public bool HasWork
    {
        get => _hasWork;
        set => _hasWork = value;
    }

    /// <summary>Whether the outbox cannot continue until the read journal answers.</summary>
    public bool IsQuerying
    {
        get => _isQuerying;
        set => _isQuerying = value;
    }

    /// <summary>Whether a <see cref="JournalProbe"/> has no answer, or found an event.</summary>
    public bool MayMissEvents
    {
        get => _mayMissEvents;
        set => _mayMissEvents = value;
    }

    /// <summary>Asks the journal for an unpublished event; null until the outbox has started.
    /// </summary>
    public Func<Task<bool>>? HasUnreadAsync { get; set; }

    public static OutboxWatch Of(
        IActorRef supervisor, IGossipPublisher publisher, OutboxOptions options) =>
        BySupervisor.GetValue(supervisor, _ => new(() => new(supervisor, publisher, options)))
            .Value;

    /// <summary>Notes the start of the batch that follows a stored record.</summary>
    public void BeginBatch(long record)
    {
        _record = record;
        _events = 0;
        HasWork = true;
        MayMissEvents = false;
    }

    /// <summary>A retry of a batch makes progress only when it gets further than before.</summary>
    public void CountEvent() => _progress.AdvanceTo(_record, Interlocked.Increment(ref _events));

    private async Task WatchAsync(
        IActorRef supervisor, IGossipPublisher publisher, OutboxOptions options)
    {
        using var progress = _progress;
        if (await INodeSource.FindAsync(publisher).ConfigureAwait(false) is { } node)
        {
            var topic = TopicText.Validate(options.Topic);
            node.ReaderWatch.Add(progress, topic, () => HasWork || IsQuerying || MayMissEvents);
            PendingWork work = new(topic, $"The outbox '{options.Name}' has unpublished events.");
            IdleWait.Outbox unpublished =
                async stop => await IsIdleAsync(stop).ConfigureAwait(false) ? [] : [work];
            node.Idle.AddOutbox(unpublished);
            await supervisor.WatchAsync(node.Stopping).ConfigureAwait(false);
            node.Idle.RemoveOutbox(unpublished);
        }
    }

    private async Task<bool> IsIdleAsync(CancellationToken stop) => HasUnreadAsync is { } ask
        && !await ask().WaitAsync(stop).ConfigureAwait(false);
}
