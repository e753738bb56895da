using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;

namespace Gossip.Actors.Runtime;

/// <summary>Status of the node and its topics.</summary>
internal sealed partial class NodeCore
{
    private Task? _storeTry;

    public LaneReports Lanes => field ??= new(this);

    private TopicFigures Figures => field ??= new((topic, stop) =>
        AskAsync(store => store.StatisticsAsync(topic, stop)));

    private ReadRepair Repair => field ??= new(this, _effectRunner);

    public EntryTracer Tracer { get; }

    public EntryInquiry Inquiry => new(this);

    public async Task<TopicStatus> StatusOfAsync(
        TopicId id, TopicName name, CancellationToken stop)
    {
        var topic = Outputs.Status.Latest<StatusView.Topic>(id);
        var delivery = Outputs.Status.Latest<StatusView.Delivery>(id);
        var statistics = await Figures.StatisticsAsync(id, delivery, stop).ConfigureAwait(false);
        var rows = topic?.Rows ?? ImmutableSortedDictionary<LogId, LogDigest>.Empty;
        return new(
            name, id, Figures.Root(id, rows), statistics, delivery?.Position ?? 0,
            delivery?.Clock ?? VectorClock.Zero, [.. rows.Values], topic?.Lags ?? [],
            delivery?.Blocked ?? [], delivery?.Closures ?? [],
            Outputs.Status.Latest<StatusView.Policy>(id)?.Said)
        {
            Lost = delivery?.Lost ?? [],
            Scope = Topics.ScopeOf(id),
            Delivered = Outputs.Watermarks.CountBetween(id, 0, delivery?.Position ?? 0),
        };
    }

    public ImmutableArray<ActorStatus> ActorTree => _actors.All;

    /// <summary>
    /// Lists why a publish would fail now; empty when none would. Tests the store with a write.
    /// </summary>
    public async Task<ImmutableArray<string>> CheckAsync(CancellationToken stop)
    {
        string? fault = null;
        try
        {
            await TryStoreAsync().WaitAsync(stop).ConfigureAwait(false);
        }
        catch (StoreException e)
        {
            fault = e.Message;
        }

        return [.. NotReady(fault)];
    }

    /// <summary>
    /// Connected peers, by topic, with which no comparison has ended equal since they connected:
    /// they may hold entries that this node lacks.
    /// </summary>
    public IEnumerable<(TopicName Topic, int Peers)> NotCaughtUp =>
        from carried in Topics.All
        let topic = Outputs.Status.Latest<StatusView.Topic>(carried.Id)
        let peers = topic?.Lags.Count(lag => lag.ComparedAt == 0) ?? 0
        where peers > 0
        select (carried.Name, peers);

    public NodeStatus Status()
    {
        var shown = Outputs.Status;
        return new(
            Self.Did,
            Options.Network,
            Self.ListenAddress.Length > 0 ? Self.ListenAddress : null,
            Store.Description,
            (long)_clock.Now.Elapsed.TotalMilliseconds,
            shown.PeersConnected,
            [.. NotReady(Store.Fault)],
            shown.Latest<StatusView.Partitions>()?.All ?? [],
            [.. shown.Latest<StatusView.Twins>()?.All ?? [], .. Outputs.Foreign.Seen],
            shown.Counters
                .Add("facts-replaced", _effectRunner.Router.All.Sum(a => a.Queue.Replaced))
                .AddRange(Trust.Counters)
                .AddRange(Limits.Counters)
                .Add("messages-dropped", _connections.Dropped)
                .AddRange(_ground.Transport.Counters),
            shown.Refusals)
        {
            ForgettingSuspended = shown.Latest<StatusView.Stored>()?.Suspended,
            Cluster = _system.IsMember ? shown.Latest<StatusView.Cluster>()?.Own ?? "none" : "off",
            Region = Options.Region,
            AccessWarnings =
                [.. AccessWarnings.Of(Topics, shown).Distinct().Order(StringComparer.Ordinal)],
            NotListening = (_ground.Listener as LateListener)?.Fault,
        };
    }

    /// <summary>Why topics of a scope would be shared with nobody; null when they are.</summary>
    public string? RefusalOf(TopicScope scope) =>
        Options.RefusalOf(scope, _setup.IsOwn);

    private IEnumerable<string> NotReady(string? storeFault) => _actors.Faults
        .Concat(new[]
        {
            storeFault,
            Files.Fault,
            Repair.Fault,
            Replacement.NotReady,
            IsStopping || Publisher.IsStopping ? "the node is stopping" : null,
        }.OfType<string>())
        .Distinct();

    /// <summary>Tests the store. Concurrent callers share a test, as each flushes.</summary>
    private Task TryStoreAsync()
    {
        lock (_stopped)
        {
            return _storeTry is { IsCompleted: false }
                ? _storeTry
                : _storeTry = Store.TryWriteAsync(CancellationToken.None);
        }
    }
}
