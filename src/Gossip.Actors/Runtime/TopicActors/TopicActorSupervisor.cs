using Akka.Actor;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// The parent of one topic actor, <c>/user/gossip/topics/TOPIC/NAME</c>, which users send messages
/// to and watch. Forwards messages once the actor has received all existing entries, restarts it
/// when it fails, and parks it when it fails repeatedly on one entry.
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
    private TopicActorBeginning _beginning;
    private IActorRef _feed = ActorRefs.Nobody;
    private IActorRef _actor = ActorRefs.Nobody;
    private Exception? _fault;
    private long _born;
    private bool _isOpen;
    private bool _isOutdated;
    private bool _isStopping;

    public TopicActorSupervisor(
        TopicActorProgress progress, TopicActorParts parts, TopicActorBeginning beginning,
        Action<TopicActorProgress> detach, CancellationToken stop)
    {
        (_progress, _parts, _node) = (progress, parts, parts.Node);
        (_beginning, _detach, _stop) = (beginning, detach, stop);
    }

    public IStash Stash { get; set; } = null!;

    public ITimerScheduler Timers { get; set; } = null!;

    private TopicActorRegistration Registration => _progress.Registration;

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        maxNrOfRetries: -1,
        withinTimeMilliseconds: Timeout.Infinite,
        localOnlyDecider: fault =>
        {
            _fault ??= fault;
            return Directive.Stop;
        },
        loggingEnabled: false);

    protected override void PreStart() => Begin();

    /// <summary>Stops the children when the topic fails; Akka restarts this actor.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        foreach (var child in Context.GetChildren())
        {
            Context.Unwatch(child);
            Context.Stop(child);
        }
    }

    protected override void PostStop() => _detach(_progress);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Terminated ended when _living.Remove(ended.ActorRef):
                End();
                break;
            case BeginDue:
                Begin();
                break;
            case TopicActorMessage.CaughtUp when _living.Count < 2:
                break;
            case TopicActorMessage.CaughtUp:
                _isOpen = true;
                Stash.UnstashAll();
                break;
            case TopicActorMessage.Outdated(var forgotten, var reason):
                (_isOutdated, _isOpen) = (true, false);
                _beginning = new(IsAnew: true, forgotten) { Refusal = reason };
                Context.Stop(_feed);
                break;
            case TopicActorMessage.SaveNow:
                _feed.Forward(message);
                break;
            case TopicActorMessage.Resume resume:
                Resume(resume);
                break;
            case TopicActorMessage.Stop when _living.Count == 0:
                Context.Stop(Self);
                break;
            case TopicActorMessage.Stop stop:
                _isStopping = true;
                _feed.Tell(stop);
                break;
            case var _ when _progress.Now.State == TopicActorState.Parked:
                Sender.Tell(new Status.Failure(new GossipException(
                    "actor-parked", $"Topic actor '{Registration.Name}' is parked: resume it.")));
                break;
            case var _ when _isOpen:
                _actor.Forward(message);
                break;
            default:
                Stash.Stash();
                break;
        }
    }

    private void Begin()
    {
        (_fault, _isOutdated, _progress.Position) = (null, false, 0);
        _born = _node.Time.GetTimestamp();
        _progress.Now = _progress.Now with { State = TopicActorState.Restarting };
        var beginning = _beginning;
        var source = new TopicActorSource(
            _parts.Storage, _parts.Outputs.Watermarks, _parts.Outputs.Facts, _progress.Topic,
            Registration.Name);
        _feed = Context.Watch(Context.ActorOf(
            ActorProps.Of<TopicActorFeed>(
                () => new(_node, source, _parts.Persistence, _progress, beginning)),
            "feed"));
        var context = new TopicActorContext(Registration, _parts, Self, _feed, _stop);
        _actor = Context.Watch(Context.ActorOf(
            Props.CreateBy(context).WithMailbox(Mailbox), "actor"));
        _living.UnionWith([_feed, _actor]);
        _feed.Tell(_actor);
    }

    /// <summary>Ends both children together, then restarts, parks or stops.</summary>
    private void End()
    {
        _isOpen = false;
        if (_living.Count > 0)
        {
            Context.Stop(_living.Single());
        }
        else if (_isStopping || _stop.IsCancellationRequested)
        {
            Context.Stop(Self);
        }
        else if (_isOutdated)
        {
            Begin();
        }
        else
        {
            _beginning = _beginning with { IsAnew = false };
            Fail();
        }
    }

    /// <summary>
    /// Restarts or parks the actor. Only a failure on an entry, or at creation, would repeat for
    /// ever and counts towards parking: a message that caused one is gone, and a store recovers.
    /// </summary>
    private void Fail()
    {
        var fault = _fault switch
        {
            // Akka wraps twice what a constructor throws.
            ActorInitializationException { InnerException: { } made } =>
                new(null, made is TypeLoadException { InnerException: { } thrown } ? thrown : made),
            TopicActorFault known => known,
            PastLostException lost => new(null, lost),
            _ => (TopicActorFault?)null,
        };
        if (fault is null)
        {
            _fault ??= new GossipException(
                "actor-database", "The database of its snapshots and events does not answer.");
            _progress.Now = new(TopicActorState.Restarting, 0, null, ErrorOf(_fault));
            var wait = _backoff.After(_node.Time.GetElapsedTime(_born));
            if (wait == RestartBackoff.Min)
            {
                _node.Logger.TopicActorFailed(Registration.Name, _fault);
            }

            BeginAfter(wait);
            return;
        }

        var (_, before, failedAt, _) = _progress.Now;
        var failures = before > 0 && failedAt == fault.Position ? before + 1 : 1;
        var isParked = failures >= _node.Options.Sizes.ActorFailuresMax
            || _fault is PastLostException;
        _progress.Now = new(
            isParked ? TopicActorState.Parked : TopicActorState.Restarting,
            failures,
            fault.Position,
            ErrorOf(fault.InnerException!))
        {
            FailedIndex = fault.Index,
            MessagesToSkip = fault.Messages,
        };
        if (isParked)
        {
            Park(fault);
        }
        else
        {
            BeginAfter(RestartBackoff.Min * failures);
        }
    }

    private void Park(TopicActorFault fault)
    {
        var (topic, name) = (Registration.Topic, Registration.Name);
        _node.Logger.TopicActorParked(name, topic.Value, fault.Position, fault);
        _parts.Outputs.Events.Publish(
            new NodeEvent.ActorParked(topic, name, fault.Position, fault.Message));
        Stash.UnstashAll();
    }

    private void BeginAfter(TimeSpan wait) =>
        Timers.StartSingleTimer(nameof(BeginDue), new BeginDue(), wait);

    private void Resume(TopicActorMessage.Resume resume)
    {
        var (state, _, failedAt, _) = _progress.Now;
        if (state != TopicActorState.Parked)
        {
            resume.Done.SetException(new GossipException(
                "actor-not-parked", $"Topic actor '{Registration.Name}' is not parked."));
            return;
        }

        if (resume.Skip && failedAt is null && _fault is not PastLostException)
        {
            resume.Done.SetException(new GossipException(
                "actor-nothing-to-skip",
                $"Topic actor '{Registration.Name}' fails when it is made, on no entry: mend it, "
                + "and resume without skipping."));
            return;
        }

        _progress.Now = _progress.Now with { Failures = 0 };
        if (resume.Skip && failedAt is { } position)
        {
            var index = _progress.Now.FailedIndex;
            _beginning = _beginning with { Skipped = (position, index, resume.Done) };
            Begin();
            return;
        }

        _beginning = resume.Skip ? new(IsAnew: true) : _beginning;
        Begin();
        resume.Done.SetResult(); // Only now does the caller no longer find it parked.
    }

    private static string ErrorOf(Exception fault) => $"{fault.GetType().Name}: {fault.Message}";

    private sealed record BeginDue;
}
