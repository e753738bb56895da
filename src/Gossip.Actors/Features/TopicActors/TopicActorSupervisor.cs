using Akka.Actor;
using Gossip.Actors.Features.TopicActors.Failures;
using Reaction = Gossip.Actors.Features.TopicActors.Failures.FailureSeries.Reaction;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// The parent of one topic actor, <c>/user/gossip/topics/TOPIC/NAME</c>, which users send messages
/// to and watch. Forwards messages once the actor has received all existing entries, restarts it
/// when it fails, and applies its failure policy when it fails repeatedly on one message. A parked
/// actor stays parked during an automatic retry, until it has passed that message.
/// </summary>
internal sealed class TopicActorSupervisor : UntypedActor, IWithUnboundedStash, IWithTimers
{
    private const string Mailbox = "akka.actor.mailbox.unbounded-deque-based";

    private readonly TopicActorProgress _progress;
    private readonly TopicActorParts _parts;
    private readonly NodeContext _node;
    private readonly Action<TopicActorProgress> _detach;
    private readonly CancellationToken _stop;
    private readonly HashSet<IActorRef> _living = [];
    private readonly RestartBackoff _backoff = new();
    private readonly FailureSeries _failures;
    private TopicActorBeginning _beginning = new();
    private TopicActorContext? _context;
    private IActorRef _feed = ActorRefs.Nobody;
    private IActorRef _actor = ActorRefs.Nobody;
    private Exception? _fault;

    /// <summary>The failure whose message is being copied to the dead-letter topic.</summary>
    private TopicActorFault? _moving;

    /// <summary>What to do when both children have ended, if they were ended on purpose.</summary>
    private Action? _afterEnd;

    private long _born;
    private bool _isPrepared;
    private bool _isOpen;
    private bool _isStopping;

    public TopicActorSupervisor(
        TopicActorProgress progress, TopicActorParts parts, Action<TopicActorProgress> detach,
        CancellationToken stop)
    {
        (_progress, _parts, _node) = (progress, parts, parts.Node);
        (_detach, _stop) = (detach, stop);
        _failures = new(Registration.Options, _node.Options.Sizes.ActorFailuresMax);
    }

    public IStash Stash { get; set; } = null!;

    public ITimerScheduler Timers { get; set; } = null!;

    private TopicActorRegistration Registration => _progress.Registration;

    private bool IsParked => _progress.Now.State == TopicActorState.Parked;

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        maxNrOfRetries: -1,
        withinTimeMilliseconds: Timeout.Infinite,
        localOnlyDecider: fault =>
        {
            _fault ??= fault;
            return Directive.Stop;
        },
        loggingEnabled: false);

    protected override void PreStart()
    {
        Unpark();
        BeginUnlessRenamed();
    }

    /// <summary>Stops the children when the topic fails; Akka restarts this actor.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        foreach (var child in Context.GetChildren())
        {
            Context.Unwatch(child);
            Context.Stop(child);
        }

        _context?.ReleaseServices();
    }

    protected override void PostStop()
    {
        _context?.ReleaseServices();
        _detach(_progress);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Terminated ended when _living.Remove(ended.ActorRef):
                End();
                break;
            case BeginDue when _living.Count == 0:
                Begin();
                break;
            case OtherAttached when _progress.Now.FormerName is not null:
                BeginUnlessRenamed();
                break;
            case Prepared prepared when !_isPrepared:
                EndPreparation(prepared.Fault);
                break;
            case TopicActorMessage.CaughtUp when _living.Count == 2 && _afterEnd is null:
                _isOpen = true;
                Stash.UnstashAll();
                break;
            case TopicActorMessage.Outdated(var beginning):
                Interrupt(() => BeginWith(beginning));
                break;
            case TopicActorMessage.SlowStart:
                _afterEnd ??= WaitForDatabase;
                break;
            case TopicActorMessage.SaveNow:
                _feed.Forward(message);
                break;
            case TopicActorMessage.Resume resume:
                Resume(resume);
                break;
            case Moved moved when moved.Fault == _moving:
                EndMove(moved);
                break;
            case TopicActorMessage.Stop when _living.Count == 0:
                Context.Stop(Self);
                break;
            case TopicActorMessage.Stop stop:
                _isStopping = true;
                _feed.Tell(stop);
                break;
            case TopicActorMessage:
                // It belongs to an instance or a retry that has ended.
                break;
            case var _ when IsParked:
                Sender.Tell(new Status.Failure(TopicActorsFeature.ParkedError(_progress)));
                break;
            case var _ when _isOpen:
                _actor.Forward(message);
                break;
            default:
                Stash.Stash();
                break;
        }
    }

    /// <summary>The actor with the former name may only be later in the order of registration.
    /// </summary>
    private void BeginUnlessRenamed()
    {
        var changed = _parts.Stored.NextChange;
        if (_parts.Stored.FormerNameOf(Registration) is { } former)
        {
            var reason = $"It appears to be '{former}' under a new name, so restore that name. If "
                + "you resume it, it starts without that state, and repeats all work and output.";
            _progress.Now = new(TopicActorState.Parked, 0, null, reason)
            {
                FormerName = former,
            };
            changed.PipeTo(Self, success: () => new OtherAttached());
            return;
        }

        if (_progress.Now.FormerName is not null)
        {
            _progress.Now = new(TopicActorState.Restarting, 0, null, null);
        }

        _parts.Stored.NoteBegun(Registration);
        Begin();
    }

    private void Begin()
    {
        Timers.Cancel(nameof(BeginDue));
        (_fault, _afterEnd, _moving, _progress.Position) = (null, null, null, 0);
        _born = _node.Time.GetTimestamp();
        if (!IsParked)
        {
            Unpark();
        }

        if (!_isPrepared && _parts.Persistence.HasServer)
        {
            var preparing =
                _parts.Persistence.PrepareServerAsync(_progress.PersistenceId, _node.Logger, _stop);
            preparing.PipeTo(
                Self,
                success: () => new Prepared(null),
                failure: fault => new Prepared(fault is AggregateException all
                    ? all.InnerExceptions[0]
                    : fault));
            return;
        }

        var beginning = _beginning;
        _feed = Context.Watch(Context.ActorOf(
            ActorProps.Of<TopicActorFeed>(() => new(_parts, _progress, beginning)), "feed"));
        _context = new(_progress, _parts, Self, _feed, _stop);
        _actor = Context.Watch(Context.ActorOf(
            Props.CreateBy(_context).WithMailbox(Mailbox), "actor"));
        _living.UnionWith([_feed, _actor]);
        _feed.Tell(new TopicActorMessage.Start(_actor));
    }

    private void EndPreparation(Exception? fault)
    {
        _isPrepared = fault is null;
        if (fault is null)
        {
            _progress.Now = _progress.Now with { Error = null, Exception = null };
            Begin();
            return;
        }

        if (_progress.Now.Error != fault.Message && !_stop.IsCancellationRequested)
        {
            _node.Logger.ActorDatabaseUnusable(Registration.Name, fault.Message);
        }

        _progress.Now = new(TopicActorState.Restarting, 0, null, fault.Message)
        {
            Exception = fault,
            IsWaiting = true,
        };

        // The time of the attempt does not count as time in which the actor ran.
        BeginAfter(_backoff.After(TimeSpan.Zero));
    }

    private void BeginWith(TopicActorBeginning beginning)
    {
        _beginning = beginning;
        _progress.Checkpoint = beginning.IsAnew ? null : _progress.Checkpoint;
        Begin();
    }

    private void BeginAfter(TimeSpan wait) =>
        Timers.StartSingleTimer(nameof(BeginDue), new BeginDue(), wait);

    private void Unpark() =>
        _progress.Now = _progress.Now with { State = TopicActorState.Restarting };

    /// <summary>Ends the children, if they run, and then continues.</summary>
    private void Interrupt(Action then)
    {
        if (_living.Count == 0)
        {
            then();
            return;
        }

        // An operator's decision comes first; the new feed finds an outdated snapshot again.
        (_afterEnd, _isOpen) = (_afterEnd ?? then, false);
        Context.Stop(_feed);
    }

    /// <summary>Ends both children together, then restarts, parks or stops.</summary>
    private void End()
    {
        _isOpen = false;
        if (_living.Contains(_feed))
        {
            // The feed first takes what the actor has sent it, such as a checkpoint.
            _feed.Tell(PoisonPill.Instance);
            return;
        }

        if (_living.Contains(_actor))
        {
            Context.Stop(_actor);
            return;
        }

        _context?.ReleaseServices();
        if (_isStopping || _stop.IsCancellationRequested)
        {
            Context.Stop(Self);
        }
        else
        {
            (_afterEnd ?? Fail)();
        }
    }

    /// <summary>
    /// Restarts or parks the actor. Only a failure on an entry, or at creation, would repeat for
    /// ever and counts towards parking: a message that caused one is gone, and a store recovers.
    /// </summary>
    private void Fail()
    {
        _beginning = _beginning with { IsAnew = false, From = null };
        if (TopicActorFault.Of(_fault) is not { } fault)
        {
            RestartAfterAccident();
            return;
        }

        var reaction = _failures.After(fault, _progress.HasSnapshots, _node.Now.Elapsed);
        if (reaction is Reaction.Park or Reaction.ParkAndRetry)
        {
            Park(fault, reaction == Reaction.ParkAndRetry ? _failures.Delay : null);
            return;
        }

        // While the dead-letter topic refuses its message, the actor stays parked.
        _progress.Now = IsParked && reaction == Reaction.GiveUp
            ? _progress.Now
            : ConditionAfter(fault, TopicActorState.Restarting);
        if (reaction == Reaction.Restart)
        {
            BeginAfter(RestartBackoff.Min * _failures.Failures);
        }
        else if (Registration.Options.OnFailure.DeadLetterTopic is { } target)
        {
            _moving = fault;
            new DeadLetters(Registration, target, _parts.Host, _node.Options.Sizes)
                .PublishAsync(fault.Entry!, fault.Index, fault.InnerException!, _stop)
                .PipeTo(
                    Self,
                    success: () => new Moved(fault, null),
                    failure: reason => new Moved(fault, reason.GetBaseException()));
        }
        else
        {
            GiveUp(fault);
        }
    }

    private void RestartAfterAccident()
    {
        var fault = _fault ?? new GossipException(
            "actor-database", "The database for the actor's snapshots and events does not answer.");
        if (!IsParked)
        {
            _progress.Now = new(TopicActorState.Restarting, 0, null, MessageFailure.ErrorOf(fault))
            {
                Exception = fault,
                IsWaiting = _fault is null,
            };
        }

        var wait = _backoff.After(_node.Time.GetElapsedTime(_born));

        // Without an exception, the feed has reported why its database has failed.
        var isOutage = _fault is null ? _node.Outage.IsActive : _node.Outage.TryNote(fault);
        if (wait == RestartBackoff.Min && !isOutage)
        {
            _node.Logger.TopicActorFailed(Registration.Name, fault);
        }

        BeginAfter(wait);
    }

    private void WaitForDatabase()
    {
        if (!_progress.Now.IsWaiting)
        {
            _node.Logger.ActorWaits(Registration.Name);
        }

        _progress.Now = _progress.Now with { IsWaiting = true };
        BeginAfter(RestartBackoff.Min);
    }

    private TopicActorProgress.Condition ConditionAfter(
        TopicActorFault fault, TopicActorState state) =>
        new(state, _failures.Failures, fault.Position,
            MessageFailure.ErrorOf(fault.InnerException!))
        {
            Exception = fault.InnerException,
            Position = _progress.Position,
            FailedIndex = fault.Index,
            MessagesToSkip = fault.Messages,
            Retries = _failures.Retries,
        };

    private void Park(TopicActorFault fault, TimeSpan? retryAfter)
    {
        var (topic, name, wasParked) = (Registration.Topic, Registration.Name, IsParked);
        _progress.Now = ConditionAfter(fault, TopicActorState.Parked) with
        {
            NextRetry = _node.Time.GetUtcNow() + retryAfter,
        };
        if (retryAfter is { } wait)
        {
            BeginAfter(wait);
        }

        if (!wasParked)
        {
            Action<string, string, long?, Exception> log =
                retryAfter is null ? _node.Logger.TopicActorParked : _node.Logger.ActorRetries;
            log(name, topic.Value, fault.Position, fault.InnerException!);
            _parts.Events.Publish(
                new NodeEvent.ActorParked(topic, name, fault.Position, fault.Message));
        }
        else if (retryAfter is null && !fault.IsPermanent)
        {
            _node.Logger.ActorRetriesEnded(name, topic.Value, _failures.Retries);
        }

        Stash.UnstashAll();
    }

    /// <summary>A message that has no copy is not skipped.</summary>
    private void EndMove(Moved moved)
    {
        var (fault, refusal) = moved;
        if (refusal is null)
        {
            GiveUp(fault);
            return;
        }

        var reason = new InvalidOperationException(
            $"The message could not be moved to the dead-letter topic: {refusal.Message} It had "
            + $"failed with {MessageFailure.ErrorOf(fault.InnerException!)}",
            fault.InnerException);
        Park(
            new(fault.Position, reason) { Index = fault.Index, Messages = fault.Messages },
            _failures.Delay);
    }

    private void GiveUp(TopicActorFault fault)
    {
        _node.Logger.ActorGivesUp(
            Registration.Name, Registration.Topic.Value, fault.Messages, fault.Position,
            Registration.Options.OnFailure.DeadLetterTopic?.Value ?? "none", fault.InnerException!);
        _failures.Reset();
        Unpark();
        BeginWith(_beginning with { Skipped = (fault.Position!.Value, fault.Index, new()) });
    }

    private void Resume(TopicActorMessage.Resume resume)
    {
        var now = _progress.Now;
        var beginning = _beginning with { IsAnew = false, From = null };
        var next = !resume.Skip ? beginning
            : now.FailedAt is { } position
                ? beginning with { Skipped = (position, now.FailedIndex, resume.Done) }
            : now.Exception is PastLostException ? new(IsAnew: true)
            : now.Exception is SkippedMessagesLostException
                ? beginning with { ForgetsSkipped = true }
            : null;
        if (now.State != TopicActorState.Parked)
        {
            resume.Done.SetException(new GossipException(
                "actor-not-parked", $"Topic actor '{Registration.Name}' is not parked."));
            return;
        }

        if (next is null)
        {
            resume.Done.SetException(new GossipException(
                "actor-nothing-to-skip",
                $"Topic actor '{Registration.Name}' fails while it is created, so there is no "
                + "entry to skip. Fix the cause, and resume it without skipping."));
            return;
        }

        if (now.FormerName is not null)
        {
            _parts.Stored.NoteBegun(Registration);
            now = new(TopicActorState.Restarting, 0, null, null);
        }

        _failures.Reset();
        _progress.Bookmark.Pardon();
        _progress.Now = now with { State = TopicActorState.Restarting, Failures = 0 };
        _afterEnd = null;
        Interrupt(() =>
        {
            Unpark();
            BeginWith(next);

            // The feed answers a skip when it has stored it.
            if (next.Skipped?.Done != resume.Done)
            {
                resume.Done.SetResult();
            }
        });
    }

    private sealed record BeginDue : TopicActorMessage;

    private sealed record OtherAttached : TopicActorMessage;

    private sealed record Prepared(Exception? Fault) : TopicActorMessage;

    /// <summary>The result of a copy to the dead-letter topic.</summary>
    private sealed record Moved(TopicActorFault Fault, Exception? Refusal) : TopicActorMessage;
}
