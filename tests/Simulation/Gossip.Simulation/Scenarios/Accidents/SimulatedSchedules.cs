using System.Text;
using Gossip.Actors.Features.Delayed;
using Gossip.Actors.Features.Delayed.Rules;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.Latest.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Clocks;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Actors.Protocol.Logs.Entries;
using static Gossip.Simulation.Completed;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// The delayed messages and expiring values of one simulated cluster member. The library's own
/// queue, gate and horizon decide; this class replaces their timers and their publisher.
/// </summary>
internal sealed class SimulatedSchedules(SimulatedProcess process, AccidentLedger ledger)
{
    public const string TopicName = "schedules";

    private const string ValuePrefix = "value/";
    private const int BatchMax = 1024;

    private static readonly TopicId Topic = TopicId.OfPublic(new(TopicName));

    private readonly ScheduleQueue _queue = new(process.Node.Did);

    private readonly ActionGate _actions = new(process.Node.Options.Times.CatchUpTimeout);
    private readonly ScheduleGate _gate = new(process.Node.Did);

    private readonly LatestReader _reader = new(
        process.Node.Disk.Store, Topic, new(TimeSpan.Zero, []), () => process.Now.Elapsed);

    private long _readPosition = -1;
    private TimeSpan _nextComparison;

    private SimulatedNode Node => process.Node;

    public Receipt? Schedule(string id, TimeSpan delay)
    {
        var clock = process.Clock;
        var dueAt = clock.Now + (long)delay.TotalMilliseconds;
        _queue.BeginDelay(id, dueAt, delay, clock);
        return Write(id, null, Payload.DueHeader, $"{dueAt}");
    }

    public void Cancel(string id) => Write(id, null, LatestHeaders.Deleted, "true");

    public void PutValue(string key, TimeSpan timeToLive)
    {
        var expiresAt = process.Clock.Latest + (long)timeToLive.TotalMilliseconds;
        Write(ValuePrefix + key, null, MessageExpiry.Header, $"{expiresAt}");
    }

    public void Step()
    {
        ReadTopic();
        var copies = Node.Record.Topics[Topic].Copies;
        var situation = new ActionGate.Situation(process.Clock, process.Contact, copies)
        {
            RemembersMembers = true,
            IsRestored = process.IsRestored,
        };
        CheckValues(situation.Clock);
        _queue.FollowClock(situation.Clock);
        foreach (var (terms, dueAt) in _queue.TakeMisdated(BatchMax))
        {
            Write(terms.Id, terms.Version, Payload.DueHeader, $"{dueAt}");
        }

        var skipsGate = process.Mutation is UnnoticedPause;
        var verdict = _actions.Judge(situation);
        var isAllowed = _gate.CreateFilter(verdict);
        if (!verdict.Uncompared.IsEmpty && !skipsGate)
        {
            CompareWith([.. verdict.Uncompared]);
            return;
        }

        var due = _queue.FindDue(
            situation.Now,
            turn => (skipsGate && turn.MadeAt is not null) || isAllowed(turn), BatchMax);
        foreach (var terms in due.Select(turn => turn.Terms))
        {
            ledger.NotePublished(terms, Node);
            var message = new Payload(Encoding.UTF8.GetBytes(terms.Id));
            process.Publish(AccidentWorld.Messages.Id, message);
            Write(terms.Id, terms.Version + 1, LatestHeaders.Deleted, "true");
        }
    }

    private void CompareWith(List<Did> members)
    {
        if (process.Now.Elapsed >= _nextComparison)
        {
            _nextComparison = process.Now.Elapsed + TimeSpan.FromSeconds(1);
            members.ForEach(member => Node.Sync(member));
        }
    }

    private void CheckValues(ClockVerdict clock)
    {
        var horizon = new DeletionHorizon(clock, Node.Options.Retention.KeepDeletions);
        foreach (var value in _reader.Table.List(ValuePrefix, null).Where(horizon.Omits))
        {
            ledger.NoteDropped(value.Key[ValuePrefix.Length..], Node);
        }
    }

    private Receipt? Write(string key, long? version, string header, string value)
    {
        version ??= _reader.Table.NextVersion(key, process.Clock.Now * 1000);
        KeyValuePair<string, string>[] headers =
        [
            new(LatestHeaders.Key, key), new(LatestHeaders.Version, $"{version}"),
            new(header, value),
        ];
        var write = new Payload(Encoding.UTF8.GetBytes(key), [.. headers]);
        var receipt = process.Publish(Topic, write);
        ReadTopic();
        return receipt;
    }

    private void ReadTopic()
    {
        var delivery = Node.Record.Deliveries[Topic];
        Done(_reader.ReadAsync(delivery, null, removals: 0, default));
        if (_readPosition == delivery.Position && delivery.Closures.IsEmpty)
        {
            return;
        }

        _readPosition = delivery.Position;
        List<ScheduleTerms> waiting =
        [
            .. from write in _reader.Table.List("", null)
               let due = MessageExpiry.Parse(write.Content.HeaderOf(Payload.DueHeader))
               where due is not null
               select new ScheduleTerms(
                   write.Key, $"{write.Dot.Log.Author}", write.Version, 0,
                   due.Value.ToUnixTimeMilliseconds()),
        ];
        _queue.KeepOnly(waiting.Select(terms => terms.Id).ToHashSet());
        waiting.ForEach(terms => _queue.Set(terms, process.Clock));
    }
}
