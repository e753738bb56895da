using System.Text;

namespace Gossip.NodeSimulation;

/// <summary>
/// A consumer group with a worker on every node. A handler takes the seconds in the message's
/// argument "work", and fails as often as "fails" says.
/// </summary>
internal sealed class WorkerGroup(TopicFeature topic)
{
    public const string Failure = "The handler fails on purpose.";
    public const int AttemptsMax = 3;

    private const string Group = "workers";

    /// <summary>The time that a restarted node gets to learn the group's progress.</summary>
    private static readonly TimeSpan Handover = TimeSpan.FromSeconds(10);

    private static readonly Situation Twice = new("groups: a message was handled twice");
    private static readonly Situation DeadLetter = new("groups: a message became a dead letter");

    private readonly Dictionary<SentMessage, int> _failures = [];
    private readonly List<SentMessage> _running = [];
    private readonly HashSet<SentMessage> _handled = [];
    private readonly HashSet<string> _deadLetters = [];

    private Accidents Accidents => topic.World.Accidents;

    /// <summary>Whether nothing has happened but wrong clocks and a rolling restart.</summary>
    private bool IsUndisturbed
    {
        get
        {
            var stops = Accidents.All.Where(accident => accident.Kind == FaultKinds.Stop).ToList();
            return !Accidents.Include(~(FaultKinds.Stop | FaultKinds.Clock))
                && stops.Zip(stops.Skip(1)).All(s => s.First.Until + Handover < s.Second.From);
        }
    }

    public void Start(Instance instance) => instance.KeepRunningReliably("worker", () =>
        instance.Node.Groups.JoinAsync<string>(
            topic.Topic, Group, (delivery, _) => HandleAsync(instance, topic.Identify(delivery)),
            new() { MaxAttempts = AttemptsMax, MaxConcurrency = 3 }, instance.Stopping));

    public async Task AuditAsync(Instance instance)
    {
        await foreach (var letter in instance.Node.Groups.ReadDeadLettersAsync(topic.Topic, Group))
        {
            var marker = Encoding.UTF8.GetString(letter.Copy.Value.Span);
            topic.World.Ledger.Count(DeadLetter, _deadLetters.Add(marker));
            if (IsUndisturbed && !IsGivenUp(topic.Publisher.Messages[marker]))
            {
                topic.Fail("group-gave-up-early", $"{marker} is a dead letter: {letter.Error}");
            }
        }
    }

    public IEnumerable<Finding> FindUnmet() =>
        from message in topic.Owed
        where !_handled.Contains(message) && !_deadLetters.Contains(message.Marker)

        // The only copy of a dead letter can be lost with a disk.
        where !(IsGivenUp(message) && Accidents.Include(FaultKinds.DiskLoss))
        select topic.Describe("group-skipped", $"{message} is neither handled nor a dead letter.");

    private bool IsGivenUp(SentMessage message) =>
        _failures.GetValueOrDefault(message) >= AttemptsMax;

    private async Task HandleAsync(Instance instance, SentMessage message)
    {
        topic.World.Ledger.Count(Twice, _handled.Contains(message));
        if (IsUndisturbed && !message.WasRetried)
        {
            CheckTurn(instance, message);
        }

        _running.Add(message);
        await instance.DelayAsync(message.Step.Duration("work"));
        _running.Remove(message);
        var failures = _failures.GetValueOrDefault(message);
        if (failures < message.Step.Number("fails"))
        {
            _failures[message] = failures + 1;
            instance.Note($"failed to handle {message}");
            throw new InvalidOperationException(Failure);
        }

        instance.Note($"handled {message}");
        _handled.Add(message);
    }

    private void CheckTurn(Instance instance, SentMessage message)
    {
        if (_handled.Contains(message) || _running.Contains(message))
        {
            topic.Fail("group-repeated", $"{instance} handles {message} a second time.");
        }

        var unfinished = message.Causes.Where(cause =>
            !_handled.Contains(cause) && !IsGivenUp(cause) && !cause.Step.Has("ttl"));
        if (message.Step.Find("partition") is { } key && _running.Concat(unfinished)
            .FirstOrDefault(other => other.Step.Find("partition") == key) is { } earlier)
        {
            topic.Fail("group-order", $"{instance} handles {message} before {earlier} is done.");
        }
    }
}
