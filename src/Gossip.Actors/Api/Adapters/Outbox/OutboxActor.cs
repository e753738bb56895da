using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Streams;

namespace Gossip.Actors.Api.Adapters.Outbox;

/// <summary>
/// One attempt to run an outbox: reads its records, and then publishes events until something
/// fails. The records are stored in the journal of the events, so that they are shared, backed up
/// and restored together with them.
/// </summary>
/// <remarks>
/// Old records are never deleted, because the SQL read journal takes deleted rows for pending
/// commits and waits for them after each start. The actor replays only the newest instead.
/// </remarks>
internal sealed class OutboxActor : UntypedPersistentActor, IWithTimers
{
    /// <summary>An outbox counts as healthy if it finds no event for this long.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(5);

    /// <summary>A journal that restarts forgets a replay. Any other answers much sooner.</summary>
    private static readonly TimeSpan ReplayTimeout = TimeSpan.FromMinutes(2);

    private readonly OutboxOptions _options;
    private readonly OutboxRelay _relay;
    private readonly Action<string?> _report;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stop = new();
    private List<IPersistentRepresentation> _replayed = [];
    private long _replayedFrom;

    public OutboxActor(IGossipPublisher publisher, OutboxOptions options, Action<string?> report)
    {
        if (IsSqlite(Context.System.Settings.Config, options.JournalPluginId))
        {
            // It has one writer at a time, so no commit can be late.
            options = options with { LateCommitWindow = TimeSpan.Zero };
        }

        var watch = OutboxWatch.Of(Context.Parent, publisher, options);
        _options = options;
        _report = fault =>
        {
            watch.HasWork = fault is not null;
            report(fault);
        };
        JournalPluginId = options.JournalPluginId ?? "";
        SnapshotPluginId = "akka.persistence.no-snapshot-store";
        var self = Self;
        _relay = new(
            new(publisher, options) { EventDone = watch.CountEvent }, options,
            record => StoreAsync(self, record), watch, Context.Materializer(), _log);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public override string PersistenceId => _options.PersistenceId;

    /// <summary>Finds only the last sequence number.</summary>
    public override Recovery Recovery => Recovery.None;

    protected override void OnRecover(object message)
    {
        if (message is RecoveryCompleted)
        {
            ReplayFrom(Math.Max(1, LastSequenceNr));
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case ReplayedMessage replayed:
                _replayed.Add(replayed.Persistent);
                break;
            case RecoverySuccess:
                OnReplayed();
                break;
            case ReplayMessagesFailure failure:
                Fail(failure.Cause);
                break;
            case Published(var record, var stored):
                Persist(record.ToString(), _ => OnStored(stored));
                break;
            case Failed(GossipException { Code: GossipErrorCodes.Stopped }):
                Context.Stop(Self);
                break;
            case Failed(var cause):
                Fail(cause);
                break;
            case Idle when !_relay.HasFoundEvents:
                _report(null);
                break;
            case Idle:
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

    private static bool IsSqlite(Config settings, string? journal)
    {
        var plugin = string.IsNullOrEmpty(journal)
            ? settings.GetString("akka.persistence.journal.plugin", "")
            : journal;
        return plugin.Length > 0 && settings.GetString($"{plugin}.provider-name", "")
            .Contains("SQLite", StringComparison.OrdinalIgnoreCase);
    }

    private void ReplayFrom(long sequenceNr)
    {
        (_replayed, _replayedFrom) = ([], sequenceNr);
        Journal.Tell(
            new ReplayMessages(sequenceNr, LastSequenceNr, long.MaxValue, PersistenceId, Self));
        var timeout = new TimeoutException("The journal did not replay the outbox's progress.");
        Timers.StartSingleTimer(nameof(ReplayTimeout), new Failed(timeout), ReplayTimeout);
    }

    private void OnReplayed()
    {
        OutboxRecord[] records;
        try
        {
            records =
            [
                .. _replayed.Where(one => one.Payload is string)
                    .Select(one => OutboxRecord.Parse(one.SequenceNr, (string)one.Payload)),
            ];
        }
        catch (FormatException e)
        {
            Fail(e);
            return;
        }

        if (records is [.., var last] && last.NeededFrom < _replayedFrom)
        {
            ReplayFrom(last.NeededFrom);
            return;
        }

        _replayed = [];
        Timers.Cancel(nameof(ReplayTimeout));
        Timers.StartSingleTimer(nameof(Idle), new Idle(), IdleTime);
        RunAsync(Context.System, records).PipeTo(Self, failure: cause => new Failed(cause));
    }

    /// <summary>It is asynchronous so that a failure to get the read journal is reported too.
    /// </summary>
    private async Task RunAsync(ActorSystem system, OutboxRecord[] records) => await _relay
        .RunAsync(_options.ReadJournal(system), records, LastSequenceNr, _stop.Token)
        .ConfigureAwait(false);

    private Task StoreAsync(IActorRef self, OutboxRecord record)
    {
        var stored = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        self.Tell(new Published(record, stored));
        return stored.Task.WaitAsync(_stop.Token);
    }

    private void OnStored(TaskCompletionSource stored)
    {
        _report(null);
        stored.SetResult();
    }

    private void Fail(Exception cause)
    {
        Report(cause);
        _log.Error(
            cause is GossipException ? null : cause,
            "The outbox '{0}' failed, and will try again: {1}", _options.Name, cause.Message);
        Context.Stop(Self);
    }

    private void Report(Exception cause) =>
        _report($"The outbox '{_options.Name}' cannot publish: {cause.Message}");

    private sealed record Published(OutboxRecord Record, TaskCompletionSource Stored)
        : IDeadLetterSuppression;

    private sealed record Failed(Exception Cause) : IDeadLetterSuppression;

    private sealed record Idle : IDeadLetterSuppression;
}
