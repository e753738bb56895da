using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.NodeSimulation;

/// <summary>
/// A consumer group with the default options, which makes no dead letters and so keeps the order of
/// each key. A handler takes the seconds in the message's argument "work", and fails until the
/// seconds in "down" have passed since the publish.
/// </summary>
internal sealed class DefaultGroup(TopicFeature topic)
{
    /// <summary>How the notes in the trace begin.</summary>
    public const string Failed = "must retry", Finished = "finished";

    private const string Group = "defaults";

    /// <summary>A slow message holds up its bucket for a quarter of a second.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1.5);

    /// <summary>The time in which the first workers join, and divide the buckets.</summary>
    private static readonly TimeSpan JoinTime = TimeSpan.FromSeconds(10);

    private static readonly ConsumerGroupOptions Options = new();

    private static readonly Situation Passed =
        new("groups: a message passed a failing or slow one of its bucket");

    private static readonly Situation Moved =
        new("groups: a key waited for a message that had failed on another instance");

    private readonly HashSet<SentMessage> _begun = [];
    private readonly HashSet<SentMessage> _handled = [];
    private readonly Dictionary<SentMessage, Instance> _failedAt = [];
    private readonly Dictionary<string, TimeSpan> _keyEndedAt = [];
    private readonly Dictionary<Instance, int> _running = [];

    /// <summary>Until when any message may have waited for a worker or a free handler.</summary>
    private TimeSpan _busyUntil;

    private World World => topic.World;

    /// <summary>Whether a message fails for so long that its bucket is reported as stuck.</summary>
    private bool MayBeStuck =>
        _begun.Any(message => 2 * message.Step.Duration("down") > Options.StuckAfter);

    /// <summary>
    /// A key fails at a random moment, and when faults begin. Its next message must wait, and that
    /// of "o", which is in the same bucket as "x", must not.
    /// </summary>
    public static void Plan(Planner plan)
    {
        var faults = plan.Dice.PickSeveral(plan.Faults, plan.Density);
        foreach (var moment in faults.Select(f => f.At.TotalSeconds).Append(plan.PickMoment()))
        {
            var (at, node) = (Math.Max(1, moment - plan.Dice.Seconds(1, 5)), plan.PickMember());
            var trouble = plan.Dice.Pick("down=5", "down=20", "down=20", "work=5");
            plan.Add(at, $"publish at={node} n={plan.NextNumber()} partition=x {trouble}");
            plan.Add(at + 0.3, $"publish at={node} n={plan.NextNumber()} partition=x");
            plan.Add(at + 0.6, $"publish at={node} n={plan.NextNumber()} partition=o");
        }
    }

    public void Start(Instance instance)
    {
        _busyUntil = World.Now + JoinTime;
        instance.KeepRunningReliably("worker with defaults", () =>
            instance.Node.Groups.JoinAsync<string>(
                topic.Topic, Group,
                (delivery, _) => HandleAsync(instance, topic.Identify(delivery)), Options,
                instance.Stopping));
    }

    public bool IsExpected(NodeProblem problem) =>
        problem is { Code: NodeProblemCodes.GroupStuck, Subject: Group } && MayBeStuck;

    public bool IsExpected(string name, string warning) => name == NodeProblemCodes.GroupStuck
        && warning.Contains($"'{Group}'", StringComparison.Ordinal) && MayBeStuck;

    public IEnumerable<Finding> FindUnmet() => topic.Owed.Except(_handled).Select(message =>
        topic.Describe("group-unfinished", $"The group with defaults has not handled {message}."));

    private static string? KeyOf(SentMessage message) => message.Step.Find("partition");

    private static ulong? BucketOf(SentMessage message) =>
        KeyOf(message) is { } key ? Buckets.HashOf(key) % Buckets.Count : null;

    /// <summary>A message that can expire, or has two copies, has no certain place.</summary>
    private static bool HasPlace(SentMessage message) =>
        !message.WasRetried && !message.Step.Has("ttl");

    private async Task HandleAsync(Instance instance, SentMessage message)
    {
        if (_begun.Add(message) && HasPlace(message)
            && !World.Accidents.Include(FaultKinds.DiskLoss))
        {
            CheckOrder(instance, message);
            CheckWait(instance, message);
        }

        _running[instance] = _running.GetValueOrDefault(instance) + 1;
        await instance.DelayAsync(message.Step.Duration("work"));
        if (_running[instance]-- == Options.MaxConcurrency && World.Now > _busyUntil)
        {
            _busyUntil = World.Now;
        }

        _keyEndedAt[KeyOf(message) ?? message.Marker] = World.Now;
        if (World.Now < message.Attempts[0].At + message.Step.Duration("down"))
        {
            _failedAt.TryAdd(message, instance);
            instance.Note($"{Failed} {message}");
            throw new InvalidOperationException(WorkerGroup.Failure);
        }

        instance.Note($"{Finished} {message}");
        _handled.Add(message);
    }

    /// <summary>Crashes and partitions repeat messages, but none first runs ahead of its key.
    /// </summary>
    private void CheckOrder(Instance instance, SentMessage message)
    {
        foreach (var cause in message.Causes.Where(
            cause => HasPlace(cause) && KeyOf(cause) is { } key && key == KeyOf(message)))
        {
            World.Ledger.Count(Moved, _failedAt.GetValueOrDefault(cause, instance) != instance);
            if (!_handled.Contains(cause))
            {
                topic.Fail("key-overtaken", $"{instance} runs {message} before {cause} is done.");
            }
        }
    }

    private void CheckWait(Instance instance, SentMessage message)
    {
        var keyEndedAt = _keyEndedAt.GetValueOrDefault(KeyOf(message) ?? message.Marker);
        var dueAt = new[] { message.Attempts[0].At, keyEndedAt, _busyUntil }.Max();
        if (World.Accidents.Disturb(FaultKinds.Any, dueAt, World.Now))
        {
            return;
        }

        World.Ledger.Count(Passed, _begun.Except(_handled).Any(other =>
            KeyOf(other) != KeyOf(message) && BucketOf(other) == BucketOf(message)));
        if (World.Now - dueAt > WaitMax)
        {
            topic.Fail("key-held-up", $"{instance} runs {message} {World.Now - dueAt} late.");
        }
    }
}
