using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Remembers what was committed, and checks what readers get against it.</summary>
internal sealed class OutboxRows(OutboxFeature feature)
{
    /// <summary>Nodes do not notice a smaller error of a clock.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(30);

    /// <summary>A run does not wait for rows with a longer delay.</summary>
    private static readonly TimeSpan AwaitedDelayMax = TimeSpan.FromSeconds(90);

    /// <summary>Just less than the time for which a new instance waits to see another clock.
    /// </summary>
    private static readonly TimeSpan WitnessWait = TimeSpan.FromSeconds(14);

    /// <summary>Just less than the time in which a new instance deletes no record.</summary>
    private static readonly TimeSpan CleanerWait = TimeSpan.FromSeconds(59);

    private static readonly Situation Canceled = new("outbox: a waiting row was canceled");
    private static readonly Situation GaveUp = new("outbox: a relay gave up a handover");
    private static readonly Situation WrongClock =
        new("outbox: a clock was wrong while a delayed row waited");

    private readonly Dictionary<string, OutboxRow> _rows = [];
    private TimeSpan? _gaveUpOrderAt;
    private bool _hasBelievedWrongClock;
    private bool _mayHaveLostRecords;

    public IEnumerable<OutboxRow> All => _rows.Values;

    private World World => feature.World;

    /// <summary>A clock that is wrong from the start does not jump, so only a member reveals it.
    /// </summary>
    public void WatchClockAfterStart(Instance instance)
    {
        if (IsWrong())
        {
            // A clock that is behind dates new records too early. One that is ahead deletes them.
            var isBehind = instance.Machine.Hardware.ClockError < TimeSpan.Zero;
            RunIfBelieved(WitnessWait, () => _hasBelievedWrongClock = true);
            RunIfBelieved(isBehind ? WitnessWait : CleanerWait, () => _mayHaveLostRecords = true);
        }

        void RunIfBelieved(TimeSpan delay, Action action) =>
            World.Loop.Schedule(delay, () => instance.Process.Post(() =>
            {
                if (IsWrong() && !IsContradicted())
                {
                    action();
                }
            }));

        bool IsWrong() => instance.Machine.Hardware.ClockError.Duration() > ClockTolerance;

        bool IsContradicted() => instance.IsServing && ClockBelief.Read(instance) is var clock
            && clock.Status.IsInDoubt && clock.EarliestTime <= clock.TrueTime + ClockTolerance;
    }

    public void RecordHandoverTimeout()
    {
        _gaveUpOrderAt = World.Now;
        World.Ledger.Count(GaveUp);
    }

    public void RecordCommit(Instance instance, Command step, IEnumerable<string> markers)
    {
        if (step.Find("timer") is { } timer
            && _rows.Values.LastOrDefault(row => row.Name == timer) is { } replaced)
        {
            replaced.CanceledAt ??= World.Now;
            World.Ledger.Count(Canceled, World.Now < replaced.DueAt);
        }

        var error = instance.Machine.Hardware.ClockError + instance.Node.Clock.Correction;
        foreach (var marker in markers)
        {
            var row = new OutboxRow(marker, step, _rows.Count, World.Now, error);
            _rows.Add(marker, row);
            WatchProgress(instance, row);
        }
    }

    /// <summary>Checks a message, and adds it to those that one reader has received.</summary>
    public OutboxRow? RecordDelivery(
        Instance instance, Message<string> delivery, List<OutboxRow> received)
    {
        var marker = delivery.Value;
        if (!_rows.TryGetValue(marker, out var row))
        {
            feature.Fail("rolled-back-published", $"{instance} delivers {marker}.");
        }
        else if (!received.Contains(row))
        {
            feature.CheckLabels(delivery, marker, row.Step.Find("partition"));
            feature.CheckExpiry(delivery, row.Step, row.DueAt, row.DueAt);
            CheckTime(row);
            CheckOrder(instance, row, received);
            received.Add(row);
            row.Dates.Add(delivery.Time);
        }
        else if (!World.Accidents.Include(FaultKinds.Fork)
            && !row.Dates.Any(date => World.Clocks.CanSeparate(date, delivery.Time)))
        {
            feature.Fail("duplicate", $"A reader at {instance} got {row} twice.");
        }

        return row;
    }

    public void RecordHandled(OutboxRow row)
    {
        if (row.WasHandled && !_mayHaveLostRecords && !World.Clocks.MayHaveAgreed)
        {
            feature.Fail("handled-twice", $"The inbox did not recognize {row}.");
        }

        row.WasHandled = true;
    }

    public IEnumerable<Finding> FindMissing(Machine machine, List<OutboxRow> received) =>
        from row in _rows.Values
        where !received.Contains(row) && row.CanceledAt is null
        where IsAwaited(row) && !World.Copies.WasDestroyed(row.Marker)
        select feature.Describe(
            row.WasHandled ? "lost" : row.IsDelayed ? "overdue" : "unpublished",
            $"{machine} does not deliver {row}.");

    public IEnumerable<Finding> FindUndeleted() =>
        from row in _rows.Values
        where row.DeletedAt is null && (IsAwaited(row) || row.CanceledAt is not null)
        select feature.Describe("row-stays", $"The table still has {row}.");

    private static bool IsAwaited(OutboxRow row) => row.DueAt - row.SavedAt <= AwaitedDelayMax;

    /// <summary>
    /// A commit wakes the relay, and a poll finds a due row. After a fault, an instance that works
    /// waits no longer than for a lease, a handover and a catch-up.
    /// </summary>
    private void WatchProgress(Instance instance, OutboxRow row)
    {
        var (accidents, options) = (World.Accidents, feature.Options);
        var poll = row.IsDelayed ? options.PollInterval : TimeSpan.Zero;
        Expect(poll + 0.5.Seconds(), () => accidents.Kinds != FaultKinds.None);
        Expect(
            options.LeaseDuration + options.HandoverTimeout + (2 * DueWaits.Own),
            () => !instance.IsServing || accidents.FindLastChange() > row.DueAt
                || accidents.Include(FaultKinds.Hindrance | FaultKinds.Delay, since: row.DueAt)
                || accidents.Include(FaultKinds.Clock | FaultKinds.DiskLoss));
        if (World.Story.HasOnlySeats)
        {
            Expect(poll + CatchUpPromise.LatenessMax, () => MayWaitInSeat(instance, row));
        }

        void Expect(TimeSpan lag, Func<bool> isExcused) =>
            World.Loop.Schedule(row.Step.Duration("delay") + lag, () =>
            {
                var isJammed = All.Any(other => other.Step.Has("jam") && other.Place <= row.Place
                    && (other == row || other.MustPrecede(row))
                    && !(other.DeletedAt < row.SavedAt));
                if (row is { CanceledAt: null, DeletedAt: null }
                    && row.Dates.Count == 0 && !isJammed && !World.IsFinished && !isExcused())
                {
                    feature.Fail("late", $"{row} was not published within {lag}.");
                }
            });
    }

    /// <summary>
    /// With seats, another instance delays a row only through the table that they share: it can
    /// hold the lease, or be the peer whose confirmation a row needs.
    /// </summary>
    private bool MayWaitInSeat(Instance instance, OutboxRow row)
    {
        var since = row.DueAt - feature.Options.LeaseDuration - CatchUpPromise.LatenessMax;
        var mayHoldLease = World.Accidents.Include(FaultKinds.SlowDisk, since: since)
            || World.Accidents.All.Any(accident => accident.From >= since
                && accident.Kind is FaultKinds.Pause or FaultKinds.Suspend or FaultKinds.Kill);
        var needsPeer = All.Any(other => other.DueAt <= World.Now && !(other.DeletedAt < since)
            && (other.Step.Has("acks") || feature.Settings.Has("acks")));
        return mayHoldLease || needsPeer || World.Accidents.Include(FaultKinds.Clock)
            || !World.CatchUps.HasWorked(instance, since, World.Now);
    }

    private void CheckOrder(Instance instance, OutboxRow row, List<OutboxRow> received)
    {
        // The copy of a withdrawn message comes after later messages.
        var excuses = FaultKinds.Fork | (row.IsDelayed ? FaultKinds.Clock : FaultKinds.None);
        var hasGivenUp = _gaveUpOrderAt >= row.SavedAt && !World.CatchUps.Applies;
        if (received.Find(row.MustPrecede) is { } later && !hasGivenUp
            && !World.Accidents.Include(excuses))
        {
            feature.Fail("order", $"A reader at {instance} got {later} before {row}.");
        }
    }

    private void CheckTime(OutboxRow row)
    {
        var wrongClocks = World.Machines.Count(
            machine => World.Accidents.Include(FaultKinds.Clock, machine, row.SavedAt));
        World.Ledger.Count(WrongClock, row.IsDelayed && wrongClocks > 0);

        // Several wrong clocks can confirm each other. A row is judged when it first appears.
        if (!row.IsDelayed || wrongClocks > 1 || _hasBelievedWrongClock || row.WasHandled)
        {
            return;
        }

        var earliest = row.DueAt - EstimateUnnoticedError();
        if (World.Now < earliest)
        {
            feature.Fail("early", $"{row} was published {row.DueAt - World.Now} early.");
        }
        else if (row.CanceledAt < earliest)
        {
            feature.Fail("canceled-published", $"{row} was canceled before it was due.");
        }
    }

    private TimeSpan EstimateUnnoticedError()
    {
        var errors = World.Story.Steps
            .Where(step => step.Command.Name == "clock")
            .Select(step => step.Command.Duration("by").Duration());

        // A node measures a large error over the network, and so corrects it only roughly.
        var inaccuracy = World.Accidents.Include(FaultKinds.Delay | FaultKinds.Slowdown)
            ? ClockTolerance
            : 1.Seconds();
        return errors.Aggregate(
            0.001.Seconds(), (sum, error) => sum + (error > ClockTolerance ? inaccuracy : error));
    }
}
