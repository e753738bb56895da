using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>Publishes, subscriptions and a cursor in one topic of all members.</summary>
internal abstract class TopicFeature : Feature
{
    /// <summary>The numbers of the messages that each node publishes after the faults.</summary>
    private const int FirstProbe = 1000;

    /// <summary>A time to live, in seconds, that outlasts every story.</summary>
    private const int LongLife = 3600;

    private readonly Subscriptions _subscriptions;
    private readonly CursorReader _cursor;
    private readonly CursorReader _occasionalCursor;
    private readonly Dictionary<Machine, SentMessage> _probes = [];
    private int _lastProbe = FirstProbe;

    protected TopicFeature()
    {
        Publisher = new(this);
        _subscriptions = new(this);
        _cursor = new(this, stopsAtEnd: false);
        _occasionalCursor = new(this, stopsAtEnd: true);
    }

    public virtual string Topic => Name;

    public virtual bool IsDurable => true;

    public override IReadOnlyList<Moment> Moments => IsDurable ? [Moment.Receipt] : [];

    public bool KeepsAll => Keep is null;

    public TopicPublisher Publisher { get; }

    /// <summary>The messages that every reader must get, or be told that it has missed.</summary>
    public virtual IEnumerable<SentMessage> Owed => Publisher.Messages.Values.Where(
        message => !MayExpire(message) && message.Attempts.Exists(call =>
            call.Receipt is not null && !World.Copies.WasDestroyed(message.Marker, call.At)));

    /// <summary>The age at which messages may be deleted; null if they stay.</summary>
    public virtual TimeSpan? Keep => null;

    public override void Plan(Planner plan)
    {
        foreach (var (at, node) in plan.PickCalls(12, 28))
        {
            // Concurrent publishes share an entry.
            for (var count = plan.Dice.Pick(1, 1, 1, 1, 1, 3); count > 0; count--)
            {
                PlanPublish(plan, at, node);
            }
        }

        foreach (var at in plan.PickMoments(3, 12))
        {
            var verb = plan.Dice.Pick("move-cursor", "read", "reopen");
            plan.Add(at, $"{verb} at={plan.PickMember()}");
        }

        var ends = plan.Plot?.Scenes.Select(scene => scene.Until - 0.5);
        foreach (var at in ends ?? plan.PickMoments(0, 3))
        {
            plan.Add(at, $"catch-up at={plan.PickMember()}");
        }
    }

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        options with { Topics = [.. options.Topics, TopicRef.Parse(Topic)] };

    public override void OnStarted(Instance instance)
    {
        _subscriptions.Start(instance);
        _cursor.MoveHereIfStopped(instance);
    }

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "publish" => instance => Publisher.PublishAsync(instance, step),
        "read" => async instance => instance.CheckCause(
            "read", await Calls.TryAsync(() => CheckOwnMessagesAsync(instance))),
        "catch-up" => async instance => _occasionalCursor.MoveTo(instance),
        "reopen" => async instance => _subscriptions.Reopen(instance),
        "move-cursor" => async instance => _cursor.MoveTo(instance),
        _ => throw step.Unknown(),
    });

    /// <summary>A new message shows that a node works, and tells readers of earlier gaps.</summary>
    public override async Task AuditAsync(Instance instance)
    {
        _cursor.MoveHereIfStopped(instance);
        if (!World.Health.FindUnmet().Any() && !HasProbe(instance.Machine))
        {
            var step = Command.Parse($"publish n={++_lastProbe}");
            var probe = await Publisher.PublishAsync(instance, step);
            _probes[instance.Machine] = probe;
            await CausalityCheck.RunAsync(this, instance, probe);
        }

        if (instance.Machine == Machines.First())
        {
            // The probes of the other nodes usually arrive meanwhile, which saves another audit.
            await instance.DelayAsync(0.2.Seconds());
            _occasionalCursor.MoveTo(instance);
            await instance.DelayAsync(0.2.Seconds());
        }
    }

    public override IEnumerable<Finding> FindUnmet()
    {
        var undelivered =
            from probe in _probes.Values
            where probe.Acknowledged is not null
            from machine in _subscriptions.FindLacking(probe)
            select Describe("stalled", $"{machine} lacks {probe}, which followed all faults.");
        var refusing =
            from machine in Machines
            where !HasProbe(machine) && !World.Health.FindUnmet().Any()
            select Describe("refuses", $"{machine} is healthy, but accepts no message.");
        return
        [
            .. undelivered, .. refusing, .. Publisher.FindHanging(), .. _subscriptions.FindUnmet(),
            .. _cursor.FindUnmet(), .. _occasionalCursor.FindUnmet(),
        ];
    }

    /// <summary>Finds the message of a delivery, and checks that nothing has changed it.</summary>
    public SentMessage Identify(Message<string> delivery)
    {
        StrangerFeature.CheckDelivery(World, delivery);
        var message = Publisher.Messages.GetValueOrDefault(delivery.Value)
            ?? throw new InvalidOperationException($"Nobody has published '{delivery.Value}'.");
        message.IdempotencyKey ??= delivery.IdempotencyKey;
        if (message.IdempotencyKey != delivery.IdempotencyKey && !IsKeyForgettable(message))
        {
            Fail("idempotency-key-changed", $"{message} has two idempotency keys.");
        }

        if (Publisher.Messages.Values.Count(m => m.IdempotencyKey == message.IdempotencyKey) > 1)
        {
            Fail("idempotency-key-shared", $"Another message has the key of {message}.");
        }

        if (delivery.Subject != message.Subject)
        {
            Fail("subject-changed", $"{message} has the subject '{delivery.Subject}'.");
        }

        // A paused reader gets what the node had selected before the pause.
        if (delivery.ExpiresAt + 1.Seconds() < World.Loop.TrueTime
            && !World.Accidents.Include(FaultKinds.Clock | FaultKinds.Hindrance))
        {
            Fail("expired-delivered", $"{message} was delivered after its deadline.");
        }

        return message;
    }

    /// <summary>Judges a message that one reader got twice without having been restarted.</summary>
    public void CheckRepeat(SentMessage message, string reader)
    {
        var hasLostFirstCopy = message.WasRetried
            && (!KeepsAll || World.Accidents.Include(FaultKinds.DiskLoss));

        // The ids of a member count for a day after its last connection, by the reader's clock.
        var mayIgnoreId = message.WasRetried
            && World.Machines.Exists(at => at.Hardware.ClockError < -TimeSpan.FromDays(1));
        if (!hasLostFirstCopy && !message.HasDistantTimes && !message.WasRetriedByKeyElsewhere
            && !mayIgnoreId && !World.Accidents.Include(FaultKinds.Fork))
        {
            Fail(
                message.WasRetried ? "retry-repeated" : "repeated",
                $"{reader} got {message} twice.");
        }
    }

    /// <summary>Returns further arguments for a publish.</summary>
    protected virtual string PlanHandling(Planner plan) => "";

    protected async Task<Inbox> ReadAllAsync(Instance instance)
    {
        var inbox = new Inbox(this, $"A new reader at {instance}");
        await foreach (var delivery in instance.Node.SubscribeAsync<string>(
            Topic, new() { StopAtEnd = true }, instance.Stopping))
        {
            if (!inbox.Add(delivery))
            {
                CheckRepeat(Identify(delivery), $"A new reader at {instance}");
            }
        }

        return inbox;
    }

    /// <summary>One node's wrong clock must not make the messages of others expire.</summary>
    protected bool MayExpire(SentMessage message)
    {
        var others = Machines.Where(machine => machine != message.Attempts[0].Instance.Machine);
        var isTimeKnown = !World.Accidents.Include(FaultKinds.Clock)
            || others.Any(other => World.Accidents.AreOnly(FaultKinds.Clock, other, TimeSpan.Zero));
        return message.Step.Has("ttl") && (message.Step.Number("ttl") < LongLife || !isTimeKnown);
    }

    private bool HasProbe(Machine machine) =>
        _probes.GetValueOrDefault(machine)?.Acknowledged is not null;

    private bool IsKeyForgettable(SentMessage message) => message.WasRetried
        && message.Step.Has("key") && (!IsDurable || message.WasRetriedByKeyElsewhere
            || World.Accidents.Include(FaultKinds.DiskLoss));

    private void PlanPublish(Planner plan, double at, string node)
    {
        var dice = plan.Dice;
        var kind = dice.Pick("", "", "", "id", "id", "key", $"ttl={dice.Pick(5, 30, LongLife)}");
        var acks = plan.Maybe(0.4, $"acks={dice.Pick(1, 1, 2)}");
        var handling = $"{plan.Maybe(0.4, "no-ack")} {PlanHandling(plan)}";
        var message = $"n={plan.NextNumber()} {kind} {acks} {handling}";
        plan.Add(at, $"publish at={node} {message}");
        if (kind is "id" or "key" && dice.Chance(0.6))
        {
            var retryAt = at + dice.Seconds(0, dice.Pick(0.005, 2, 20, 40));
            plan.Add(retryAt, $"publish at={(kind == "id" ? plan.PickMember() : node)} {message}");
        }
    }

    /// <summary>A node delivers what it has acknowledged, until that is old enough to go.</summary>
    private async Task CheckOwnMessagesAsync(Instance instance)
    {
        var own = Publisher.Messages.Values
            .Where(message => message is { WasRetried: false, Acknowledged: { } call }
                && call.Instance.Store.Disk == instance.Store.Disk
                && (IsDurable || call.Instance == instance))
            .ToList();
        var inbox = await ReadAllAsync(instance);
        if (!instance.IsServing || instance.HasLostSeat
            || World.Accidents.Include(FaultKinds.DiskLoss))
        {
            return;
        }

        // A memory topic can keep a message for an eighth longer than its limit.
        if (!IsDurable && !World.Accidents.Include(FaultKinds.Clock | FaultKinds.Slowdown)
            && own.Find(message => inbox.Contains(message)
                && World.Now - message.Attempts[0].At > (Keep * 9 / 8) + 1.Seconds()) is { } old)
        {
            Fail("kept-too-long", $"{instance} still delivers its {old}.");
        }

        foreach (var message in own.Where(message => !inbox.Contains(message)))
        {
            var age = World.Now - message.Attempts[0].At;
            var hasDeadline = message.Step.Has("ttl");
            var isOld = age >= Keep || (hasDeadline && age >= message.Step.Duration("ttl"));
            var dependsOnClock = hasDeadline || !KeepsAll;
            if (!isOld && !(dependsOnClock && World.Accidents.Include(FaultKinds.Clock)))
            {
                Fail("gone-early", $"{instance} does not deliver its {message} of age {age}.");
            }
        }
    }
}
