using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Gossip.Actors.Adapters;

/// <summary>
/// One attempt to run an outbox: recovers its progress, and then publishes events until something
/// fails. The progress is stored in the journal of the events, so that it is shared, backed up and
/// restored together with them.
/// </summary>
internal sealed class OutboxActor : UntypedPersistentActor, IWithTimers
{
    /// <summary>Old progress is deleted after this many writes, to keep a start short.</summary>
    private const int DeleteInterval = 100;

    /// <summary>An outbox counts as healthy if it finds no event for this long.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(5);

    private readonly OutboxPublisher _publisher;
    private readonly OutboxOptions _options;
    private readonly Action<string?> _report;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stop = new();
    private OutboxProgress _progress = OutboxProgress.Start;
    private volatile bool _hasFoundEvents;

    public OutboxActor(IGossipPublisher publisher, OutboxOptions options, Action<string?> report)
    {
        (_publisher, _options, _report) = (new(publisher, options), options, report);
        JournalPluginId = options.JournalPluginId ?? "";
        SnapshotPluginId = "akka.persistence.no-snapshot-store";
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public override string PersistenceId => $"gossip-outbox-{_options.Name}";

    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    protected override void OnRecover(object message)
    {
        switch (message)
        {
            case string stored:
                _progress = OutboxProgress.Parse(stored);
                break;
            case RecoveryCompleted:
                RunAsync(Self, Context.System, Context.Materializer())
                    .PipeTo(Self, failure: cause => new Failed(StreamErrors.Unwrap(cause)));
                Timers.StartSingleTimer(nameof(Idle), new Idle(), IdleTime);
                break;
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case Published(var progress, var saved):
                Persist(progress.ToString(), _ => OnSaved(saved));
                break;
            case Failed(var cause) when cause is not GossipException { Code: "stopped" }:
                Report(cause);
                _log.Error(
                    cause is GossipException ? null : cause,
                    "The outbox '{0}' failed, and will try again: {1}",
                    _options.Name, cause.Message);
                Context.Stop(Self);
                break;
            case Failed:
                Context.Stop(Self);
                break;
            case Idle when !_hasFoundEvents:
                _report(null);
                break;
            case Idle or DeleteMessagesSuccess:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        Report(reason);
        base.OnRecoveryFailure(reason, message);
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        Report(cause);
        _log.Error(
            "The outbox '{0}' cannot store its progress, and will try again. If several instances "
            + "share the journal, run the outbox as a cluster singleton. {1}",
            _options.Name, cause.Message);
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        OnPersistFailure(cause, @event, sequenceNr);
        Context.Stop(Self);
    }

    protected override void PostStop()
    {
        _stop.Cancel();
        base.PostStop();
    }

    private void Report(Exception cause) =>
        _report($"The outbox '{_options.Name}' cannot publish: {cause.Message}");

    private void OnSaved(TaskCompletionSource saved)
    {
        if (LastSequenceNr % DeleteInterval == 0)
        {
            DeleteMessages(LastSequenceNr - 1);
        }

        _report(null);
        saved.SetResult();
    }

    private async Task RunAsync(IActorRef self, ActorSystem system, IMaterializer materializer)
    {
        var (resumed, place, own) = (_progress, _progress.Rewound, PersistenceId);
        await _options.ReadJournal(system).EventsByTag(_options.Tag, resumed.After)
            .Where(envelope => envelope.PersistenceId != own) // An adapter may tag every event.
            .Select(envelope => (Event: envelope, Place: place = place.Next(envelope.Offset)))
            .Via(BatchPublisher.Collect<(EventEnvelope Event, OutboxProgress Place)>())
            .SelectAsync(1, PublishAsync)
            .RunWith(Sink.Ignore<bool>(), materializer)
            .ConfigureAwait(false);
        throw new InvalidOperationException("The read journal has ended its query.");

        async Task<bool> PublishAsync(List<(EventEnvelope Event, OutboxProgress Place)> batch)
        {
            batch.RemoveAll(item => resumed.Includes(item.Place));
            if (batch.Count > 0)
            {
                _hasFoundEvents = true;
                var saved = new TaskCompletionSource(
                    TaskCreationOptions.RunContinuationsAsynchronously);
                try
                {
                    await _publisher.PublishAsync(batch, _stop.Token).ConfigureAwait(false);
                    self.Tell(new Published(batch[^1].Place, saved));
                }
                catch (Exception cause)
                {
                    // A stage that fails would log an error of its own and wrap the cause. The
                    // stream waits below instead, until the actor has stopped.
                    self.Tell(new Failed(cause));
                }

                await saved.Task.WaitAsync(_stop.Token).ConfigureAwait(false);
            }

            return true;
        }
    }

    private sealed record Published(OutboxProgress Progress, TaskCompletionSource Saved)
        : IDeadLetterSuppression;

    private sealed record Failed(Exception Cause) : IDeadLetterSuppression;

    private sealed record Idle : IDeadLetterSuppression;
}
