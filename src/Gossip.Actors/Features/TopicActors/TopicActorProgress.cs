using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Features.TopicActors.Failures;
using Gossip.Actors.Features.TopicActors.Replay;
using ActorEvent = Gossip.Actors.Protocol.Wire.Proto.ActorEvent;
using ActorMessagePlace = Gossip.Actors.Protocol.Wire.Proto.ActorMessagePlace;
using ActorSnapshot = Gossip.Actors.Protocol.Wire.Proto.ActorSnapshot;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Progress of one topic actor. Written by its feed while that runs, otherwise by its supervisor;
/// read from any thread.
/// </summary>
internal sealed class TopicActorProgress(
    TopicActorRegistration registration, TopicId topic, string persistenceId, Bookmark bookmark)
{
    private readonly Pulse _changed = new();
    private volatile Condition _now = new(TopicActorState.Restarting, 0, null, null);
    private long _position;

    public TopicActorRegistration Registration => registration;

    public string Name => registration.Name;

    public TopicId Topic => topic;

    public Bookmark Bookmark => bookmark;

    /// <summary>Null without a shared database.</summary>
    public ApplicationProgress? Application { get; init; }

    /// <summary>Unlike <see cref="Position"/>, it also moves within an entry.</summary>
    public ReaderProgress Reader { get; } = new(ReaderKind.TopicActor, registration.Name)
    {
        StuckAfter = registration.Options.StuckAfter,
    };

    /// <summary>Its supervisor, once that runs.</summary>
    public IActorRef Actor { get; set; } = ActorRefs.Nobody;

    /// <summary>
    /// Id of the actor's data in Akka.Persistence. It differs for each store of a topic, because
    /// another store has another order of delivery.
    /// </summary>
    public string PersistenceId => persistenceId;

    /// <summary>The state from which the next instance starts, if it is in memory.</summary>
    public ActorCheckpoint? Checkpoint { get; set; }

    /// <summary>Whether the actor saves its position.</summary>
    public bool HasSnapshots { get; set; }

    /// <summary>Whether the log says that its state is not saved as JSON.</summary>
    public bool HasReportedFormat { get; set; }

    /// <summary>Completes at the next change of the position or the condition.</summary>
    public Task Changed => _changed.Next;

    /// <summary>The last position that the actor has handled.</summary>
    public long Position
    {
        get => Interlocked.Read(ref _position);
        set
        {
            Interlocked.Exchange(ref _position, value);
            Reader.AdvanceTo(value);
            _changed.Beat();
        }
    }

    public Condition Now
    {
        get => _now;
        set
        {
            _now = value;
            _changed.Beat();
        }
    }

    /// <summary>Positions that an operator or the failure policy chose to skip.</summary>
    public volatile ImmutableSortedSet<long> Skipped = [];

    /// <summary>Single messages that are skipped, of entries with several.</summary>
    public volatile ImmutableHashSet<MessagePosition> SkippedMessages = [];

    public HiddenCopies Copies { get; } = new();

    /// <summary>Whether this entry, or with an index this message, is skipped.</summary>
    public bool Skips(long position, int? index) => index is { } message
        ? SkippedMessages.Contains(new(position, message))
        : Skipped.Contains(position);

    /// <summary>Makes the actor save a snapshot once it runs, unless it is parked.</summary>
    public async Task SaveAsync(CancellationToken stop)
    {
        Task? saved = null;
        while (saved is not { IsCompleted: true })
        {
            var changed = Changed;
            var state = Now.State;
            if (state == TopicActorState.Parked)
            {
                return;
            }

            // An instance that has failed does not answer, so the next one is asked.
            saved = state == TopicActorState.Running ? saved ?? RequestSnapshotAsync() : null;
            await Task.WhenAny(changed, saved ?? changed).WaitAsync(stop).ConfigureAwait(false);
        }
    }

    public void RecallSkips(ActorSnapshot snapshot)
    {
        Skipped = [.. snapshot.Skipped.Select(position => (long)position)];
        SkippedMessages =
        [
            .. snapshot.SkippedMessages
                .Select(message => new MessagePosition((long)message.Position, (int)message.Index)),
        ];
        foreach (var copy in snapshot.Copies)
        {
            Copies.Add(copy);
        }
    }

    public void RecallSkip(ActorEvent skip)
    {
        if (skip.HasCopyIn)
        {
            Copies.Add(skip);
        }
        else if (skip.HasIndex)
        {
            SkippedMessages = SkippedMessages.Add(new((long)skip.Position, (int)skip.Index));
        }
        else
        {
            Skipped = Skipped.Add((long)skip.Position);
        }
    }

    public ActorSnapshot WithSkips(ActorSnapshot snapshot)
    {
        snapshot.Skipped.Add(Skipped.Select(position => (ulong)position));
        snapshot.SkippedMessages.Add(SkippedMessages.Select(message => new ActorMessagePlace
        {
            Position = (ulong)message.Position,
            Index = (uint)message.Index,
        }));
        snapshot.Copies.Add(Copies.After((long)snapshot.Position));
        return snapshot;
    }

    public TopicActorStatus Status(DeliveryWatermarks watermarks)
    {
        var now = Now;
        var (state, failures, failedAt, error) = now;
        var isParked = state == TopicActorState.Parked;

        // An automatic retry replays earlier entries, which is no progress and no setback.
        var position = isParked ? now.Position : Position;
        var isPast = !isParked && position >= failedAt;
        return new(
            registration.Topic, registration.Name, state, position,
            watermarks.CountBetween(topic, position, watermarks.Of(topic)), isPast ? 0 : failures,
            isParked ? failedAt : null, isPast ? null : error, [.. Skipped])
        {
            ParkedAtIndex = isParked ? now.FailedIndex : null,
            MessagesToSkip = isParked ? now.MessagesToSkip : null,
            SkippedMessages = [.. SkippedMessages.OrderBy(m => (m.Position, m.Index))],
            Retries = isParked ? now.Retries : 0,
            NextRetry = isParked ? now.NextRetry : null,
        };
    }

    private Task RequestSnapshotAsync()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Actor.Tell(new TopicActorMessage.SaveNow(done), ActorRefs.NoSender);
        return done.Task;
    }

    /// <param name="State">What the actor does.</param>
    /// <param name="Failures">Failures in a row at the same position.</param>
    /// <param name="FailedAt">Position of the entry that failed; null: no entry.</param>
    /// <param name="Error">Error message, for people.</param>
    public sealed record Condition(
        TopicActorState State, int Failures, long? FailedAt, string? Error)
    {
        /// <summary>The exception that <see cref="Error"/> describes.</summary>
        public Exception? Exception { get; init; }

        /// <summary>The last position that was handled before the failure.</summary>
        public long Position { get; init; }

        /// <inheritdoc cref="TopicActorFault.Index"/>
        public int? FailedIndex { get; init; }

        /// <inheritdoc cref="TopicActorFault.Messages"/>
        public int? MessagesToSkip { get; init; }

        /// <inheritdoc cref="TopicActorStatus.Retries"/>
        public int Retries { get; init; }

        /// <inheritdoc cref="TopicActorStatus.NextRetry"/>
        public DateTimeOffset? NextRetry { get; init; }

        /// <summary>Whether the actor cannot start because its database has not answered.</summary>
        public bool IsWaiting { get; init; }

        /// <summary>Is set while the actor is parked because it appears to be renamed.</summary>
        public string? FormerName { get; init; }
    }
}
