using System.Text;
using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// A consumer group with a worker on every node. A handler takes the seconds in the message's
/// argument "work", and fails as often as "fails" says. With "permanent", it gets no retries.
/// </summary>
internal sealed class WorkerGroup(TopicFeature topic)
{
    public const string Failure = "The handler fails on purpose.";
    public const int AttemptsMax = 3;

    private const string Group = "workers";
    private const int ConcurrencyMax = 3;

    /// <summary>The time that a restarted node gets to learn the group's progress.</summary>
    private static readonly TimeSpan Takeover = TimeSpan.FromSeconds(10);

    /// <summary>A node stores a group's progress several times a second.</summary>
    private static readonly TimeSpan StoringTime = TimeSpan.FromSeconds(1.5);

    private static readonly Situation Twice = new("groups: a message was handled twice");
    private static readonly Situation DeadLetter = new("groups: a message became a dead letter");

    private static readonly Situation Retried = new("groups: a dead letter was retried");

    private readonly Dictionary<SentMessage, int> _failures = [];
    private readonly Dictionary<SentMessage, int> _runs = [];
    private readonly List<(SentMessage Message, Instance At)> _running = [];
    private readonly HashSet<SentMessage> _handled = [];
    private readonly Dictionary<Machine, List<SentMessage>> _deadLetters = [];

    /// <summary>The messages that anybody has tried to send back.</summary>
    private readonly HashSet<SentMessage> _sentBack = [];

    /// <summary>How often each message had run before its last successful retry.</summary>
    private readonly Dictionary<SentMessage, int> _runsBeforeRetry = [];

    /// <summary>By when a seat had stored each message as handled.</summary>
    private readonly Dictionary<SentMessage, TimeSpan> _storedAt = [];

    private TimeSpan? _retriedAt;
    private int _retries;

    /// <summary>Messages can run twice if a retry follows another before the workers report.
    /// </summary>
    private bool _hasRetriedInHaste;

    private Accidents Accidents => topic.World.Accidents;

    public void Start(Instance instance) => instance.KeepRunningReliably("worker", () =>
        instance.Node.Groups.JoinAsync<string>(
            topic.Topic, Group, (delivery, _) => HandleAsync(instance, topic.Identify(delivery)),
            new() { MaxAttempts = AttemptsMax, MaxConcurrency = ConcurrencyMax },
            instance.Stopping));

    public bool HasRun(SentMessage message) => _runs.ContainsKey(message);

    public async Task AuditAsync(Instance instance)
    {
        var letters = await ListDeadLettersAsync(instance);
        _deadLetters[instance.Machine] = letters.ConvertAll(Identify);
    }

    /// <summary>It fails while the node has not joined the group.</summary>
    public Task RetryDeadLettersAsync(Instance instance) => Calls.TryAsync(async () =>
    {
        var listed = (await ListDeadLettersAsync(instance)).ConvertAll(Identify);
        var runs = listed.Distinct().ToDictionary(message => message, _runs.GetValueOrDefault);
        _hasRetriedInHaste |= topic.World.Now - _retriedAt < Takeover;
        _retriedAt = topic.World.Now;
        _sentBack.UnionWith(_failures.Keys.Where(IsGivenUp));
        var result = await instance.Node.Groups.RetryDeadLettersAsync(topic.Topic, Group);
        _sentBack.UnionWith(_failures.Keys.Where(IsGivenUp));
        instance.Note($"sent {result.SentBack} dead letters back");
        _retries += result.SentBack > 0 ? 1 : 0;
        topic.World.Ledger.Count(Retried, result.SentBack > 0);
        foreach (var (message, count) in result.Unavailable == 0 ? runs : [])
        {
            _runsBeforeRetry[message] = count;
        }
    });

    public IEnumerable<Finding> FindUnmet()
    {
        // The only copy of a dead letter or of its retry can be lost with a disk.
        var hasLostDisk = Accidents.Include(FaultKinds.DiskLoss);
        var listed = _deadLetters.Values.SelectMany(letters => letters).ToHashSet();
        foreach (var message in topic.Owed.Where(message => !_handled.Contains(message)))
        {
            if (!listed.Contains(message) && !(IsGivenUp(message) && hasLostDisk))
            {
                yield return topic.Describe(
                    "group-skipped", $"{message} is neither handled nor a dead letter.");
            }

            if (!hasLostDisk && _runsBeforeRetry.TryGetValue(message, out var runs)
                && _runs.GetValueOrDefault(message) == runs)
            {
                yield return topic.Describe("retry-ignored", $"{message} has not run again.");
            }
        }

        var reopened = listed.Where(message => _handled.Contains(message) && !message.WasRetried);
        foreach (var message in reopened.Where(IsUndisturbed))
        {
            yield return topic.Describe("letter-stays", $"{message} is handled, but still listed.");
        }
    }

    private async Task<List<GroupDeadLetter>> ListDeadLettersAsync(Instance instance)
    {
        var letters =
            await instance.Node.Groups.ReadDeadLettersAsync(topic.Topic, Group).ToListAsync();
        topic.World.Ledger.Count(DeadLetter, letters.Count > 0);
        if (letters.Find(letter => Identify(letter) is var message
            && IsUndisturbed(message) && !IsGivenUp(message)) is { } early)
        {
            topic.Fail("group-gave-up-early", $"{Identify(early)} is a dead letter: {early.Error}");
        }

        return letters;
    }

    private SentMessage Identify(GroupDeadLetter letter) =>
        topic.Publisher.Messages[Encoding.UTF8.GetString(letter.Copy.Value.Span)];

    /// <summary>
    /// Whether nothing has happened but wrong clocks, a rolling restart, and partitions that a link
    /// had overcome before the message was published.
    /// </summary>
    private bool IsUndisturbed(SentMessage message)
    {
        var harmless = FaultKinds.Stop | FaultKinds.Clock
            | topic.World.Separations.FindOvercome(message.Attempts[0].At);
        var stops = Accidents.All.Where(accident => accident.Kind == FaultKinds.Stop).ToList();
        return !_hasRetriedInHaste && !Accidents.Include(~harmless)
            && stops.Zip(stops.Skip(1)).All(s => s.First.Until + Takeover < s.Second.From);
    }

    private bool IsGivenUp(SentMessage message) =>
        _failures.GetValueOrDefault(message) >= (message.Step.Has("permanent") ? 1 : AttemptsMax);

    private async Task HandleAsync(Instance instance, SentMessage message)
    {
        topic.World.Ledger.Count(Twice, _handled.Contains(message));
        if (topic.World.CatchUps.Applies && !message.WasRetried && !_sentBack.Contains(message))
        {
            CheckTurnInSeat(instance, message);
        }

        _runs[message] = _runs.GetValueOrDefault(message) + 1;
        if (IsUndisturbed(message) && !message.WasRetried)
        {
            CheckTurn(instance, message);
        }

        _running.Add((message, instance));
        await instance.DelayAsync(message.Step.Duration("work"));
        _running.Remove((message, instance));
        var failures = _failures.GetValueOrDefault(message);
        if (failures < message.Step.Number("fails"))
        {
            _failures[message] = failures + 1;
            instance.Note($"failed to handle {message}");
            throw message.Step.Has("permanent")
                ? new PermanentFailureException(Failure)
                : new InvalidOperationException(Failure);
        }

        instance.Note($"handled {message}");
        _handled.Add(message);
        WatchStoring(instance, message);
    }

    private void WatchStoring(Instance instance, SentMessage message)
    {
        var (world, handledAt) = (topic.World, topic.World.Now);
        if (world.CatchUps.Applies)
        {
            world.Loop.Schedule(StoringTime, () =>
            {
                if (world.CatchUps.HasWorked(instance, handledAt - StoringTime, world.Now))
                {
                    _storedAt.TryAdd(message, world.Now);
                }
            });
        }
    }

    /// <summary>
    /// Workers that cannot reach each other can run the same message, but none runs ahead of its
    /// key. A worker certainly takes its buckets over after its instance has started.
    /// </summary>
    private void CheckTurnInSeat(Instance instance, SentMessage message)
    {
        if (!HasRun(message) && message.Step.Find("partition") is { } key
            && message.Causes.FirstOrDefault(cause => cause.Step.Find("partition") == key
                && !HasRun(cause) && !cause.WasRetried && !cause.Step.Has("ttl")) is { } earlier)
        {
            topic.Fail("group-overtaken", $"{instance} handles {message} before {earlier}.");
        }

        // The progress of a worker that has missed two retries of dead letters no longer counts.
        var mayHaveMissedRetries = _retries > 1 && Accidents.Include(FaultKinds.Partition);
        if (_storedAt.TryGetValue(message, out var storedAt) && storedAt < instance.CreatedAt
            && topic.World.CatchUps.Applies && !mayHaveMissedRetries)
        {
            topic.Fail(
                "group-progress-ignored", $"{instance} repeats {message}, which was stored.");
        }
    }

    private void CheckTurn(Instance instance, SentMessage message)
    {
        var running = _running.Where(run => !run.At.Process.HasExited).Select(run => run.Message);
        if (_handled.Contains(message) || running.Contains(message))
        {
            topic.Fail("group-repeated", $"{instance} handles {message} a second time.");
        }

        if (_running.Count(run => run.At == instance) >= ConcurrencyMax)
        {
            topic.Fail("group-too-concurrent", $"{instance} has no room for {message}.");
        }

        if (IsGivenUp(message) && _retriedAt is null && Accidents.All is [])
        {
            topic.Fail("group-too-many-attempts", $"{instance} tries {message} once more.");
        }

        var unfinished = message.Causes.Where(cause =>
            !_handled.Contains(cause) && !IsGivenUp(cause) && !cause.Step.Has("ttl"));

        // A dead letter that is sent back has no place in the order of its key.
        var rivals = running.Concat(unfinished).Except(_sentBack);
        if (!_sentBack.Contains(message) && message.Step.Find("partition") is { } key
            && rivals.FirstOrDefault(other => other.Step.Find("partition") == key) is { } earlier)
        {
            topic.Fail("group-order", $"{instance} handles {message} before {earlier} is done.");
        }
    }
}
