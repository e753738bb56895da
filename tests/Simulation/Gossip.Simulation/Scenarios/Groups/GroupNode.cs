using System.Collections.Immutable;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// A node of a <see cref="GroupWorld"/>: performs the effects of its state machine, and runs
/// handlers as the library does.
/// </summary>
internal sealed class GroupNode
{
    private const int Handlers = 2;

    /// <summary>Long enough to be set aside, and short enough for a worker that leaves.</summary>
    private static readonly TimeSpan SlowTime = TimeSpan.FromMilliseconds(280);

    private static readonly GroupId Group = GroupWorld.Group;

    private readonly GroupWorld _world;
    private readonly Outbox _outbox = new();
    private readonly Dictionary<CallId, Action> _calls = [];
    private (ModelReplica Replica, GroupState State)? _backup;
    private SimulatedKeys _keys;
    private GroupState _stored;
    private long? _watchedAfter;
    private long _clockOffset;
    private long _lastCall;
    private long _writesBegun;
    private long _storedWrite;
    private bool _isLeaving;

    public GroupNode(GroupWorld world, int number)
    {
        (_world, Number, _keys) = (world, number, new(number));
        Replica = new(world, this);
        _stored = world.History.State;
    }

    public int Number { get; }

    public Did Did => _keys.Self;

    public ModelReplica Replica { get; private set; }

    /// <summary>Each process has its own; null while the node is down.</summary>
    public GroupCoordinator? Machine { get; private set; }

    public GroupState State { get; private set; } = GroupState.None;

    /// <summary>Null while the node is down or does not know the group.</summary>
    public GroupView? View { get; private set; }

    public ModelFitness? Fitness { get; private set; }

    public bool IsDiskFull { get; set; }

    public bool DoReadsFail { get; set; }

    /// <summary>The least time between two entries that it gets from peers.</summary>
    public TimeSpan FetchInterval { get; set; }

    public bool IsUp => Machine is not null;

    public bool HasWorker { get; private set; }

    public bool IsWorking => HasWorker && !_isLeaving;

    /// <summary>The types that its worker handles.</summary>
    public TypeSelection Types { get; private set; } = TypeSelection.None;

    public TimeSpan JoinedAt { get; private set; }

    private GroupLedger Ledger => _world.Ledger;

    public void Start()
    {
        // The wall clock may have been set back since the last start.
        _clockOffset = 1_000_000 + _world.Draw.Random.Next(10_000);
        Machine = new(new(Did, 0, "", ""), _keys, _world.Draw.Number)
        {
            // Without memory, nearly every message is read again before it is given out.
            Budget = new(_world.Draw.Chance(0.3) ? 0 : EntryCache.Budget.BytesMax),
        };
        Fitness = new(_world, this);
        FollowCondition(Fitness);
        Notice(isMissingChanged: true);
        if (_stored.Exists)
        {
            var bytes = GroupStatusFormat.EncodeStored(_stored);
            Tell(new GroupSignal.Restored(Group, GroupStatusFormat.DecodeStored(bytes)!));
        }

        _world.UpdateLinks();
    }

    public void Join()
    {
        if (!IsUp)
        {
            Start();
        }

        if (!HasWorker)
        {
            (HasWorker, Types, JoinedAt) = (true, _world.DrawTypes(), _world.Time.Now);
            Ledger.Count("joins");
            var settings = _world.SettingsOf(Number) with { Types = Types };
            Tell(new GroupCall.Join(Group, default, settings));
            Enumerable.Range(0, Handlers).ToList().ForEach(_ => Fetch());
        }
    }

    public void Leave(bool shutsDown)
    {
        if (IsWorking)
        {
            _isLeaving = true;
            var (call, began) = (new CallId(++_lastCall), _world.Time.Now);
            _calls[call] = () =>
            {
                var seconds = _world.HasFaults ? 1 + _world.Times.WorkerTimeout.TotalSeconds : 0.5;
                Broken.Unless(
                    _world.Time.Now - began < TimeSpan.FromSeconds(seconds),
                    $"node {Number} took {_world.Time.Now - began} to leave");
                (HasWorker, _isLeaving) = (false, false);
                if (shutsDown)
                {
                    _stored = IsDiskFull ? _stored : State;
                    Stop();
                }
            };
            Ledger.Count("leaves");
            Tell(new GroupCall.Leave(Group, call, TimeSpan.FromSeconds(1)));
        }
    }

    public void Crash()
    {
        if (IsUp)
        {
            Ledger.Count("crashes");
            Ledger.Crash(this);
            Stop();
        }
    }

    public void BackUp() => _backup = (Replica.Copy(), _stored);

    /// <summary>Without a backup, the node starts again with an empty disk.</summary>
    public void Restore()
    {
        Crash();
        Ledger.Count("restores");
        (Replica, _stored) = (
            _backup?.Replica.Copy() ?? new(_world, this), _backup?.State ?? GroupState.None);
    }

    public void ReplaceDisk()
    {
        _backup = null;
        Restore();
    }

    /// <summary>A node with a new key and an empty disk takes the place of this one.</summary>
    public void Replace()
    {
        ReplaceDisk();
        Ledger.Count("replacements");
        _keys = new(_world.Nodes.Count + (int)Ledger.Counts["replacements"]);
        Join();
    }

    public void SendDeadLettersBack()
    {
        var letters = Ledger.Messages.Where(m => m.IsDeadLetter && IsUp).ToList();
        if (letters.Count > 0)
        {
            letters.ForEach(m => (m.FinishedBy, m.IsSentBack, m.Failures) = (null, true, 0));
            letters.ForEach(message => message.IsFatal = false);
            Ledger.Count("sent_back", letters.Count);
            var messages = MessageFrontier.Of(letters.Select(m => m.Range));
            Tell(new GroupCall.Reopen(Group, default, messages, MessageFrontier.Empty));
        }
    }

    /// <summary>Retries a failing message now, or gives it up, as an operator would.</summary>
    public void DecideOnFailure()
    {
        var failing =
            from message in Ledger.Messages
            from attempts in State.Records.All[message.Bucket].Attempts
            where attempts.Count > 0
                && (attempts.Log, attempts.Slot) == (message.Entry.Log, message.Range.From)
            select (message, attempts);
        if (failing.FirstOrDefault() is ({ } found, var (log, slot, _, _) and { Since: var since }))
        {
            var givesUp = _world.Draw.Chance(0.5);
            found.IsGivenUp |= givesUp;
            Ledger.Count("commands");
            var time = (long)_world.Time.Now.TotalMilliseconds;
            Tell(new GroupCall.Command(
                Group, default, new(found.Bucket, log, slot, since, givesUp, time)));
        }
    }

    /// <summary>Tells the state machine what has changed in the topic.</summary>
    public void Notice(bool isMissingChanged)
    {
        if (isMissingChanged)
        {
            Tell(new Signal.SlotsMissing(Group.Topic, Replica.Missing));
        }

        if (_watchedAfter < Replica.Position)
        {
            _watchedAfter = null;
            Answer(new GroupSignal.Grown(Group, Replica.Position));
        }
    }

    public void Tell(Signal signal)
    {
        var now = _world.Time.Now;
        Machine?.Handle(signal, new(now, _clockOffset + (long)now.TotalMilliseconds), _outbox);
        Array.ForEach(_outbox.Drain(), Perform);
    }

    private void Perform(Effect effect)
    {
        switch (effect)
        {
            case Effect.Tell(Signal.Send(var link, var message)):
                _world.Send(this, link, message);
                break;
            case Effect.After(var delay, var signal):
                Broken.Unless(delay > TimeSpan.Zero, $"a timer of {delay}");
                Later(delay, () => Tell(signal));
                break;
            case GroupEffect.Changed(var view):
                Show(view);
                break;
            case GroupEffect.Flush(_, var version):
                Store(_world.Delay(10), () => Tell(new GroupSignal.Flushed(Group, version)));
                break;
            case GroupEffect.Locate(_, var request, var buckets, var progress):
                Answer(new GroupSignal.Located(Group, request, Replica.Locate(buckets, progress)));
                break;
            case GroupEffect.Read read:
                Read(read);
                break;
            case GroupEffect.Watch(_, var after):
                _watchedAfter = after;
                Notice(isMissingChanged: false);
                break;
            case GroupEffect.WriteDeadLetter(_, var delivery, _):
                Later(_world.Delay(5), () => WriteDeadLetter(delivery));
                break;
            case GroupEffect.ReportLoss(_, var entries):
                Broken.Unless(_world.HasFaults, "a loss was reported without a fault");
                Ledger.Count("entries_reported_lost", entries);
                break;
            case GroupEffect.Fetched(_, var deliveries) when !deliveries.IsEmpty:
                Later(TimeSpan.Zero, () => Handle(deliveries, 0));
                break;
            case GroupEffect.Done(var call, _) when _calls.Remove(call, out var then):
                Later(TimeSpan.Zero, then);
                break;
            case Effect.Refuse(var code, var detail):
                throw new BrokenException($"node {Number} refused {detail}: {code}");
        }
    }

    private void Show(GroupView view)
    {
        View = view;
        _world.History.CheckStatuses(this, view);
        if (!ReferenceEquals(view.State, State))
        {
            State = view.State;
            Store(TimeSpan.FromMilliseconds(50));
        }
    }

    private void FollowCondition(ModelFitness fitness)
    {
        var before = fitness.Report.Condition;
        fitness.Judge();
        if (fitness.Report.Condition != before && !_world.Mutation.KeepsConditionsFromGroups)
        {
            Tell(new Signal.ConditionChanged(Group.Topic, fitness.Report.Condition));
        }

        var interval = TimeSpan.FromSeconds(_world.HasDefaultTimes ? 1 : 0.1);
        Later(interval, () => FollowCondition(fitness));
    }

    private void Read(GroupEffect.Read read)
    {
        if (DoReadsFail)
        {
            Later(TimeSpan.FromSeconds(1), () => Read(read));
        }
        else
        {
            var page = Replica.Read(read.Position, read.EntriesMax);
            Answer(new GroupSignal.PageRead(Group, read.Request, page));
        }
    }

    private void Fetch() => Tell(
        new GroupCall.Fetch(Group, default, 3, TimeSpan.FromHours(1)) { IsForHandler = true });

    /// <summary>A write that ends late does not replace the state of a newer one.</summary>
    private void Store(TimeSpan delay, Action? then = null)
    {
        var (state, write) = (State, ++_writesBegun);
        Later(delay, () =>
        {
            if (write > _storedWrite && !IsDiskFull)
            {
                (_stored, _storedWrite) = (state, write);
            }

            then?.Invoke();
        });
    }

    /// <summary>Handles a batch in order.</summary>
    private void Handle(ImmutableArray<GroupDelivery> batch, int next)
    {
        var message = Ledger.MessageOf(batch[next]);
        if (Types.Includes(message.Type) && !message.IsFatal
            && (message.Hangs || _world.AreHandlersSlow))
        {
            // It may outlast a partition, so the ledger checks only its beginning.
            Ledger.Begin(this, batch[next]);
            Ledger.End(this, message);
            RunSlowly(ReturnRest(batch, next), next, _world.Time.Now + _world.Delay(6000));
        }
        else if (Types.Includes(message.Type))
        {
            Ledger.Begin(this, batch[next]);
            batch = message.IsSlow ? ReturnRest(batch, next) : batch;
            Action end = message.IsFatal ? Die : () => Settle(batch, next, End(message));
            Later(message.IsSlow ? SlowTime : _world.Delay(20), end);
        }
        else if (batch[next].OtherWorkersTypes.Includes(message.Type))
        {
            Ledger.Count("waits_for_type");
            Settle(batch, next, DeliveryOutcome.LeftToOthers);
        }
        else
        {
            Ledger.Skip(this, message);
            Settle(batch, next, DeliveryOutcome.Handled);
        }
    }

    /// <summary>As in the library, the later messages do not wait for a slow handler.</summary>
    private ImmutableArray<GroupDelivery> ReturnRest(ImmutableArray<GroupDelivery> batch, int slow)
    {
        var rest = batch.Skip(slow + 1)
            .Select(d => new Settlement(d.Token, DeliveryOutcome.Returned));
        Tell(new GroupCall.Settle(Group, default, [.. rest]));
        return batch[..(slow + 1)];
    }

    private void RunSlowly(ImmutableArray<GroupDelivery> batch, int next, TimeSpan until)
    {
        var message = Ledger.MessageOf(batch[next]);
        if (!_isLeaving && (message.Hangs || _world.Time.Now < until))
        {
            Later(TimeSpan.FromMilliseconds(250), () => RunSlowly(batch, next, until));
            return;
        }

        Settle(batch, next, _isLeaving ? DeliveryOutcome.Returned : End(message));
    }

    private DeliveryOutcome End(ModelMessage message)
    {
        Ledger.End(this, message);
        if (message.Failures-- > 0)
        {
            message.FailedRuns++;
            return DeliveryOutcome.Failed;
        }

        Ledger.Finish(this, message);
        return DeliveryOutcome.Handled;
    }

    /// <summary>A handler ends the process, and a supervisor starts it again.</summary>
    private void Die()
    {
        Ledger.Count("handler_crashes");
        Crash();
        _world.Time.In(_world.Delay(300), Join);
    }

    /// <summary>Returns the rest of the batch unless the message was handled.</summary>
    private void Settle(ImmutableArray<GroupDelivery> batch, int next, DeliveryOutcome outcome)
    {
        var goesOn = outcome == DeliveryOutcome.Handled && !_isLeaving && next + 1 < batch.Length;
        Tell(new GroupCall.Settle(
            Group,
            default,
            [
                new(batch[next].Token, outcome),
                .. batch.Skip(goesOn ? batch.Length : next + 1)
                    .Select(rest => new Settlement(rest.Token, DeliveryOutcome.Returned)),
            ]));
        if (goesOn)
        {
            Handle(batch, next + 1);
        }
        else if (IsWorking)
        {
            Fetch();
        }
    }

    private void WriteDeadLetter(GroupDelivery delivery)
    {
        if (!IsDiskFull)
        {
            Ledger.GiveUp(this, Ledger.MessageOf(delivery));
        }

        var outcome = IsDiskFull ? DeliveryOutcome.Failed : DeliveryOutcome.Handled;
        Tell(new GroupCall.Settle(Group, default, [new(delivery.Token, outcome)]));
    }

    private void Stop()
    {
        (Machine, State, _watchedAfter) = (null, GroupState.None, null);
        (HasWorker, _isLeaving) = (false, false);
        View = null;
        Fitness = null;
        _calls.Clear();
        _world.UpdateLinks();
    }

    private void Answer(Signal signal) => Later(_world.Delay(3), () => Tell(signal));

    /// <summary>Does nothing if this process has ended by then.</summary>
    private void Later(TimeSpan delay, Action action)
    {
        var process = Machine;
        _world.Time.In(delay, () =>
        {
            if (Machine == process)
            {
                action();
            }
        });
    }
}
