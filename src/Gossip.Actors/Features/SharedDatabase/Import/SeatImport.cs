using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Listing = System.Collections.Immutable.ImmutableDictionary<
    long, (object State,
    System.Collections.Generic.List<Gossip.Actors.Features.SharedDatabase.Import.OldTopic> Topics)>;

namespace Gossip.Actors.Features.SharedDatabase.Import;

/// <summary>
/// Imports the seats of the releases 0.5.0 and 0.6.0 into the shared store. Any instance does any
/// step, and every step can be repeated. See docs/internals/one-store.md. Thread-safe.
/// </summary>
internal sealed class SeatImport : ITopicPreparation
{
    /// <summary>Begins the key in the own <c>meta</c> that says that a topic was inherited.
    /// </summary>
    private const string InheritedPrefix = "inherited-";

    /// <summary>Enough for a seat that is deleted, or a topic that is left, during its import.
    /// </summary>
    private const int AttemptsMax = 3;

    private readonly NodeFrame _frame;
    private readonly OtherSeats _others;
    private readonly SeatLease _lease;
    private readonly SharedStore _store;
    private readonly SeatedDatabase _database;
    private readonly SeatUser _user;
    private readonly SharedSession<ImportSession> _turns;
    private readonly OldSeats _seats;
    private readonly SemaphoreSlim _listing = new(1);
    private readonly Pulse _passes = new();

    /// <summary>The state of each seat when this instance last merged a topic of it.</summary>
    private readonly ConcurrentDictionary<(long Seat, TopicId Topic), (string Stamp, bool IsVacant)>
        _merged = new();

    /// <summary>The topics of the old seats, and the state of each seat when they were listed.
    /// </summary>
    private volatile Listing _listed = [];

    private volatile ILookup<TopicId, OldTopic> _holders =
        Array.Empty<OldTopic>().ToLookup(old => old.Ref.Id);

    /// <summary>The old seats for which nobody waited when the last pass began.</summary>
    private volatile ImmutableHashSet<SeatClaim> _away = [];

    private SeatImport(NodeFrame frame, OtherSeats others, SeatedDatabase database, SeatUser user)
    {
        (_frame, _others, _lease, _store) = (frame, others, others.Lease, others.Store);
        (_database, _user, _turns) = (database, user, new(database, new(database)));
        _seats = new(_turns.Session, user);
    }

    /// <summary>Rises when the import may have added topics to old seats.</summary>
    public long Listings { get; private set; }

    private NodeContext Node => _frame.Node;

    private ImportSession Session => _turns.Session;

    private List<Seat> Old => [.. _lease.List.Seats.Where(_lease.List.IsOld)];

    private IEnumerable<Seat> Away =>
        _others.View is { } view ? view.Away.Where(view.List.IsOld) : [];

    /// <summary>Returns null unless the database is in PostgreSQL.</summary>
    public static SeatImport? Create(NodeFrame frame, OtherSeats others) =>
        others.Lease.Registry is PostgresSeatRegistry registry
            ? new(frame, others, registry.Database, registry.User)
            : null;

    public void AddToNode()
    {
        _frame.Roles.Add<ITopicPreparation>(this);
        _frame.Lifecycle.OnStart(StartStage.Store, BeginAsync);
        _frame.StartJobAt(StartStage.CatchUp, new(
            "seat-import", "The node cannot import a seat of an earlier release", PassAsync)
        {
            ProblemCode = NodeProblemCodes.SeatUnreadable,
            Interval = SeatLease.RenewalInterval,
            RetryDelay = SeatLease.RenewalInterval,
        });
        _frame.Lifecycle.OnStop(StopStage.Close, _turns.Dispose);
    }

    /// <summary>Completes a topic that has just started, before anything reads it.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task OnStartedAsync(TopicRef topic)
    {
        if (topic.Name.IsInMemory || Old is [])
        {
            return;
        }

        var stop = Node.Stopping;
        try
        {
            // A join that has failed is not tried again, so this waits through an outage.
            await RepeatAsync(ImportAsync, waitsThroughOutage: true, stop).ConfigureAwait(false);
        }
        catch (StoreException e)
        {
            throw CallErrors.Of(e);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            throw CallErrors.Stopped;
        }

        async Task ImportAsync()
        {
            await CopyNewTopicsAsync(stop).ConfigureAwait(false);
            if (_holders.Contains(topic.Id))
            {
                await MergeAsync(topic.Id, stop).ConfigureAwait(false);
                await AdoptReadersAsync(topic.Id, stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Copies the topics of all applications. Once an instance has joined a topic, it is too late
    /// for the copy, and for keeping another application's history from retention.
    /// </summary>
    private Task BeginAsync(CancellationToken stop) => RepeatAsync(
        async () =>
        {
            var list = await _lease.RefreshAsync(stop).ConfigureAwait(false);
            await CopyNewTopicsAsync(stop).ConfigureAwait(false);
            if (Old is not [])
            {
                await DoAsync(() => _seats.Succeed(_lease.Own, list), stop).ConfigureAwait(false);
            }
        },
        waitsThroughOutage: false, stop);

    private async Task RepeatAsync(Func<Task> work, bool waitsThroughOutage, CancellationToken stop)
    {
        for (var attempts = 1; ;)
        {
            try
            {
                await work().ConfigureAwait(false);
                return;
            }
            catch (Exception e) when ((e as StoreException ?? e.InnerException as StoreException)
                is { IsPermanent: false } failure
                && ((waitsThroughOutage && failure.IsTransient) || attempts++ < AttemptsMax))
            {
                Node.Logger.ImportInterrupted(e.Message);
                _listed = [];
            }

            await Task.Delay(SeatLease.RenewalInterval, Node.Time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Makes the first copy of each topic that an old seat has, and the store lacks.
    /// </summary>
    private async Task CopyNewTopicsAsync(CancellationToken stop)
    {
        await _listing.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            var (seats, before) = (Old, _listed);
            if (seats.Count == before.Count && seats.TrueForAll(IsListed))
            {
                return;
            }

            var (listed, joined) = await _turns.RunAsync(List, stop).ConfigureAwait(false);
            var holders = seats.SelectMany(seat => listed[seat.Id].Topics)
                .ToLookup(old => old.Ref.Id);
            var missing = holders.Where(all => !all.All(IsJoined)).Select(all => all.ToList());
            await CopyAsync([.. missing], stop).ConfigureAwait(false);
            (_holders, _listed) = (holders, listed);
            Listings++;

            bool IsJoined(OldTopic old) => joined.Contains((old.Seat.Id, old.Note));

            bool IsListed(Seat seat) =>
                StateOf(seat).Equals(before.GetValueOrDefault(seat.Id).State);

            (Listing, HashSet<(long, string)>) List()
            {
                var all = seats.ToImmutableDictionary(seat => seat.Id, seat => IsListed(seat)
                    ? before[seat.Id]
                    : (State: StateOf(seat), Topics: _seats.Open(seat, _database.Name)));
                var known = _seats.ReadJoined(seats);
                _seats.ThrowIfKeptApart(seats, all.Values.SelectMany(seat => seat.Topics)
                    .GroupBy(old => old.Ref.Id)
                    .Where(topic => !topic.All(old => known.Contains((old.Seat.Id, old.Note))))
                    .SelectMany(topic => topic));
                return (all, known);
            }
        }
        finally
        {
            _listing.Release();
        }
    }

    /// <summary>An occupant can end before it has announced its last topics.</summary>
    private object StateOf(Seat seat) =>
        (seat.Claim, seat.Format, seat.TopicsVersion, _lease.List.IsAwaited(seat));

    private async Task CopyAsync(List<List<OldTopic>> topics, CancellationToken stop)
    {
        TimeSpan? toldAt = null;
        foreach (var (done, holders) in topics.Index())
        {
            if (!(Node.Now.Elapsed - toldAt < ImportProgress.Interval))
            {
                toldAt = Node.Now.Elapsed;
                Node.Logger.ImportingTopics(done, topics.Count);
            }

            var (topic, step) = (holders[0].Ref, Node.Options.Sizes.PageEntriesMax);
            var copy = new TopicCopy(Session, _user, holders, step);
            var progress = new ImportProgress(Node, topic.Name);
            while (await _turns.RunAsync(copy.Step, stop).ConfigureAwait(false) is { } entries)
            {
                progress.Add(entries);
            }

            progress.End();
            await DoAsync(() => _seats.Join(holders), stop).ConfigureAwait(false);
            Node.Logger.ImportStepEnded(holders[0].Seat.Id, "its membership", topic.Name);
        }
    }

    /// <summary>Imports what the old seats have in a running topic.</summary>
    /// <returns>The seats of which something is still missing.</returns>
    private async Task<List<OldTopic>> MergeAsync(TopicId topic, CancellationToken stop)
    {
        var view = _others.View!;
        var all = await _turns.RunAsync(() => _holders[topic].Select(ReadSource).ToList(), stop)
            .ConfigureAwait(false);
        all.FindAll(source => source.Topic is null).ForEach(NoteMerged);
        if (all.FindAll(source => source.Topic is not null) is not [{ Topic: { } number }, ..] open)
        {
            return [];
        }

        var merge = new TopicMerge(
            Node, _turns, _frame.Calls, open.ConvertAll(source => source.Old), number);
        var missing = await merge.RunAsync(stop).ConfigureAwait(false);
        await merge.CountDeletedAsync(stop).ConfigureAwait(false);
        foreach (var (source, count) in open.Zip(missing))
        {
            // The stamp shows whether the seat was taken since the view was read.
            var isFinal = count == 0 && FindVacant(source) is { } seat && source.Stamp.StartsWith(
                $"{seat.Format}/{seat.Runs}/", StringComparison.Ordinal);
            await _turns.RunAsync(() => Session.InSnapshot(() => CopyRows(source, isFinal)), stop)
                .ConfigureAwait(false);
            Node.Logger.ImportStepEnded(source.Old.Seat.Id, "its readers", source.Old.Ref.Name);
            if (count == 0)
            {
                NoteMerged(source);
            }
        }

        return [.. open.Where((_, index) => missing[index] > 0).Select(source => source.Old)];

        Seat? FindVacant(Source source) =>
            view.Vacant.FirstOrDefault(seat => seat.Id == source.Old.Seat.Id);

        void NoteMerged(Source source) =>
            _merged[(source.Old.Seat.Id, topic)] = (source.Stamp, FindVacant(source) is not null);
    }

    private Source ReadSource(OldTopic old)
    {
        var stamp = OldTopic.ReadStamp(Session, old.Seat);
        var isDone = Session.ReadNote(old.Seat.Id, old.Note) == stamp;
        return new(old, stamp, isDone ? null : _seats.FindMembership(old));
    }

    private bool IsOwn(Seat seat) => seat.Application == _lease.Application;

    private bool CopyRows(Source source, bool isFinal)
    {
        // Changing the note makes instances take turns, so that an earlier moment never wins.
        var (old, stamp, topic) = source;
        var note = Session.Scalar(
            "UPDATE meta SET value = value WHERE seat = ?1 AND key = ?2 RETURNING value",
            old.Seat.Id, old.Note);
        if (note is null || stamp.Equals(note) || _seats.FindMembership(old) != topic)
        {
            return false;
        }

        old.ThrowIfLeft(Session);
        var rows = new OldRows(Session, old, topic!.Value);
        rows.CopyShared();
        if (IsOwn(old.Seat))
        {
            isFinal &= OldTopic.ReadStamp(Session, old.Seat) == stamp;
            rows.CopyReaders(isFinal);
            Session.WriteNote(old.Seat.Id, old.Note, isFinal ? stamp : "");
        }

        rows.CopyMarks();
        return true;
    }

    /// <summary>Lets the own seat continue the readers of its application's old seats.</summary>
    private async Task AdoptReadersAsync(TopicId topic, CancellationToken stop)
    {
        var own = _lease.Own;
        var inherited = await _turns.RunAsync(
                () => _holders[topic].FirstOrDefault(old => _seats.IsHeir(own, old.Seat)), stop)
            .ConfigureAwait(false);
        await _store.Writer.WriteAsync(
                (session, topics) => session.Transact(() =>
                {
                    var number = topics.Get(topic, topic).Number;
                    if (inherited is not null
                        && session.GetMeta(InheritedPrefix + inherited.Note) is null)
                    {
                        new OldRows(session, inherited, number).Bequeath(own.Id);
                        session.SetMeta(InheritedPrefix + inherited.Note, "");
                    }

                    // It keeps the source's rows from being deleted during the copy.
                    session.Flush();
                    ((ISharedSession)session).LimitIdleTime();
                    ((ISharedSession)session).Lock(SharedLock.Members, 0);
                    SeatConsumers.Copy(session, own.Id, number);
                }),
                stop)
            .ConfigureAwait(false);

        // No reader may begin beyond the followed position.
        await _frame.Calls
            .CallAsync<ImmutableArray<Receipt>>(
                new MachineId.Topic(topic), call => new Signal.Follow(topic, call))
            .WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>
    /// Completes when the old seats that are away have been imported. An instance that has ended
    /// may have left its last messages only in its seat.
    /// </summary>
    public async Task WaitForAbsentSeatsAsync()
    {
        var deadline = Node.Now.Elapsed + Node.Options.Times.CatchUpTimeout;
        for (var next = _passes.Next;
            Away.Any(seat => !_away.Contains(seat.Claim)) && Node.Now.Elapsed < deadline;
            next = _passes.Next)
        {
            await next.WaitAsync(SeatLease.RenewalInterval, Node.Time, Node.Stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Node.Stopping.ThrowIfCancellationRequested();
        }
    }

    /// <summary>A running old instance sends its messages as a peer, so its seat is left alone.
    /// </summary>
    private async Task PassAsync(CancellationToken stop)
    {
        var away = Away.ToList();
        try
        {
            await CopyNewTopicsAsync(stop).ConfigureAwait(false);
            await Attempts.RunEachAsync(away, seat => FinishAsync(seat, stop))
                .ConfigureAwait(false);
        }
        catch (StoreException)
        {
            _listed = [];
            throw;
        }
        finally
        {
            _away = [.. away.Select(seat => seat.Claim)];
            _passes.Beat();
        }
    }

    private async Task FinishAsync(Seat seat, CancellationToken stop)
    {
        if (_listed.GetValueOrDefault(seat.Id).Topics is not { } topics)
        {
            return;
        }

        var stamp = await _turns.RunAsync(() => OldTopic.ReadStamp(Session, seat), stop)
            .ConfigureAwait(false);
        if (!stamp.StartsWith($"{seat.Format}/", StringComparison.Ordinal))
        {
            // Another instance has dropped or deleted it since the list was read.
            return;
        }

        var isVacant = _others.View!.Vacant.Any(vacant => vacant.Claim == seat.Claim);
        var open = topics.FindAll(old => _frame.Topics.IsReady(old.Ref.Name)
            && _merged.GetValueOrDefault((seat.Id, old.Ref.Id)) != (stamp, isVacant));
        await Attempts.RunEachAsync(open, CompleteAsync).ConfigureAwait(false);
        if (isVacant && (IsOwn(seat) || (topics.Count > 0
            && await _turns.RunAsync(() => _seats.IsForgotten(seat), stop).ConfigureAwait(false))))
        {
            await DoAsync(() => DropIfDue(seat, stamp), stop).ConfigureAwait(false);
        }

        async Task CompleteAsync(OldTopic old)
        {
            var incomplete = await MergeAsync(old.Ref.Id, stop).ConfigureAwait(false);
            await _others.CatchUp.MergeGroupsAsync(old.Ref.Id).ConfigureAwait(false);
            if (incomplete.Exists(other => other.Seat.Id == seat.Id))
            {
                throw new StoreException(
                    StoreFault.Corrupt,
                    $"Seat {seat.Id} has entries of '{old.Ref.Name}' that are damaged, are refused "
                    + "by this node, or wait for entries that no seat has. Its tables are kept.");
            }
        }
    }

    private void DropIfDue(Seat seat, string stamp)
    {
        var age = _seats.MeasureCompletion(seat, stamp);
        if (age == TimeSpan.Zero)
        {
            Node.Logger.SeatImported(seat.Id);
        }
        else if (age >= SeatView.DeleteAfter && _seats.TryDrop(seat, stamp))
        {
            Node.Logger.SeatTablesDropped(seat.Id);
        }
    }

    private Task<bool> DoAsync(Action work, CancellationToken stop) => _turns.RunAsync(
        () =>
        {
            work();
            return true;
        },
        stop);

    /// <param name="Old">The topic in an old seat.</param>
    /// <param name="Stamp">The stamp of the seat before anything is read from it.</param>
    /// <param name="Topic">The number of the shared topic; null if there is nothing to import.
    /// </param>
    private sealed record Source(OldTopic Old, string Stamp, long? Topic);
}
