using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>Runs the work of an instance that has a seat, at its start and then as jobs.</summary>
internal sealed class SeatUpkeep(
    NodeContext node, NodeProblems problems, SeatWatch watch, SeatPeers peers, SeatTopics topics,
    VacantSeats vacant, SeatCatchUp catchUp, OtherServices services)
{
    /// <summary>Enough for a connection that has broken. After that, the start fails.</summary>
    private const int StartAttempts = 3;

    /// <summary>No step waits for a reading, so it must not compete with the start.</summary>
    private static readonly TimeSpan FirstReadDelay = TimeSpan.FromSeconds(1);

    /// <summary>Each attempt to read a seat starts a node.</summary>
    private static readonly TimeSpan ReadRetryDelay = TimeSpan.FromSeconds(5);

    public SeatTopics Topics => topics;

    public SeatCatchUp CatchUp => catchUp;

    public SeatView View => watch.View;

    /// <summary>Null unless all seats share one store.</summary>
    public SharedStore? Store { get; private init; }

    /// <inheritdoc cref="Store"/>
    public SeatDeletion? Deletion { get; private init; }

    /// <inheritdoc cref="Store"/>
    public RetiredApplications? Retired { get; private init; }

    /// <inheritdoc cref="SeatWatch.Lost"/>
    public Task Lost => field ??= LogLossAsync();

    /// <summary>Completes when no vacant seat is being read any more, after the stop.</summary>
    private Task ReadingEnded { get; set; } = Task.CompletedTask;

    public static SeatUpkeep Build(
        NodeFrame frame, SeatLease lease, SeatTransport? transport, SeatCatchUp catchUp,
        PeerAdministration administration, TopicAdministration joining, TopicLeaving leaving,
        LatestTopics latest, GroupDirectory groups,
        Func<VacantSeatParts, CancellationToken, Task<IVacantSeatNode>> startVacantSeat)
    {
        var (node, facts, all, dialer) = (frame.Node, frame.Facts, frame.Topics, frame.Dialer);
        var watch = new SeatWatch(node, lease, frame.Storage, facts, all, latest, dialer);
        var store = frame.Storage.Features.Database as SharedStore;
        SeatTopics topics = store is null
            ? new ListedTopics(frame, lease, watch, joining, leaving, latest)
            : new ApplicationTopics(frame, store, lease, watch, joining, leaving, latest);
        var vacant = new VacantSeats(
            node, lease, watch, frame.Outputs, all, administration, frame.Connections, frame.Calls,
            frame.Router, groups)
        {
            StartNode = startVacantSeat,
        };
        var links = transport is null ? null : new SeatLinks(node, transport, dialer);
        var peers = new SeatPeers(node, administration, dialer, links);
        var services = new OtherServices(node, lease, facts, all, frame.Outputs.PeerProblems);
        var seats =
            new SeatUpkeep(node, frame.Problems, watch, peers, topics, vacant, catchUp, services)
            {
                Store = store,
                Deletion = store is null ? null : new(frame, store, lease, watch, catchUp, groups),
                Retired = store is null
                    ? null
                    : new(node, frame.Storage, store, lease, facts, leaving),
            };

        var (lifecycle, jobs) = (frame.Lifecycle, frame.Jobs);
        frame.Problems.AddSource(seats.FindProblems);
        lifecycle.OnStart(StartStage.Store, stop => seats.BeginAsync(jobs, stop));
        lifecycle.OnStart(StartStage.Services, stop => seats.JoinTopicsAsync(jobs, stop));
        lifecycle.OnStart(StartStage.CatchUp, stop => seats.ConnectAsync(jobs, stop));
        if (seats.Store is { } shared)
        {
            StorePoll.AddTo(frame, shared);
            seats.Deletion!.AddToNode();
        }

        lifecycle.OnStop(StopStage.Close, stop => stop.WaitAsync(seats.ReadingEnded));
        return seats;
    }

    /// <summary>Reads the seats, and renews the own one from now on.</summary>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    private async Task BeginAsync(NodeJobs jobs, CancellationToken stop)
    {
        await watch.BeginAsync(stop).ConfigureAwait(false);
        jobs.Start(new("seat", "The node cannot renew its seat in the database", watch.RefreshAsync)
        {
            FirstDelay = SeatLease.RenewalInterval,
            Interval = SeatLease.RenewalInterval,
            RetryDelay = SeatLease.RenewalInterval,
        });
        await services.BeginAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Joins the application's topics. Call it before peers can connect.</summary>
    private async Task JoinTopicsAsync(NodeJobs jobs, CancellationToken stop)
    {
        var failure = await Attempts.CatchAsync(topics.FollowAsync(stop)).ConfigureAwait(false);
        jobs.Start(new(
            "seat-topics", "The node cannot follow the topics of its application",
            topics.FollowAsync)
        {
            Area = ProblemArea.Topic,
            NextChange = () => watch.NextView,
            FirstFailure = failure,
        });
    }

    /// <summary>Connects to the other instances, and catches up with the database.</summary>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    private async Task ConnectAsync(NodeJobs jobs, CancellationToken stop)
    {
        watch.IsAccepting = true;
        jobs.Start(new(
            "seat-peers", "The node cannot connect to the other instances",
            _ => peers.FollowAsync(watch.View))
        {
            NextChange = () => watch.NextView,
        });
        jobs.Start(services.Job);
        if (peers.Links is { } links)
        {
            jobs.Start(new(
                "seat-routes", "The node cannot try the direct routes to the other instances",
                late => links.MoveToDirectRoutesAsync(watch.View, late))
            {
                FirstDelay = SeatLinks.DirectRetryInterval,
                Interval = SeatLinks.DirectRetryInterval,
            });
        }

        await Attempts.RepeatAsync(() => watch.RefreshAsync(stop), StartAttempts, PauseAsync)
            .ConfigureAwait(false);
        catchUp.Start(jobs, () => watch.NextView);
        ReadingEnded = jobs.Start(new(
            "vacant-seats", "The node cannot read or delete a vacant seat", ReadAndDeleteAsync)
        {
            NextChange = () => watch.NextView,
            FirstDelay = FirstReadDelay,
            RetryDelay = ReadRetryDelay,
        }).Ended;
        await catchUp.WaitForFirstAsync(stop).ConfigureAwait(false);

        Task PauseAsync() => Task.Delay(SeatLease.RenewalInterval, node.Time, stop);
    }

    private IEnumerable<NodeProblem> FindProblems() => watch.Lost.IsCompleted
        ? [DescribeLoss()]
        : peers.FindProblems(watch.View).Concat(vacant.FindProblems())
            .Concat(catchUp.FindProblems()).Concat(services.FindProblems());

    /// <summary>Reading the problems logs the reason, before a stop silences them.</summary>
    private async Task LogLossAsync()
    {
        await watch.Lost.ConfigureAwait(false);
        problems.Read();
    }

    private NodeProblem DescribeLoss() => new(
        NodeProblemCodes.SeatLost,
        $"This instance can no longer use seat {watch.View.Own.Id}, because another instance has "
        + "taken it, or the database has lost commits in a failover or a restore.",
        "Restart the instance. It then takes a seat again.")
    {
        StartLevel = LogLevel.Error,
    };

    /// <summary>A running backup blocks deletions, and must not hold up readings.</summary>
    private Task ReadAndDeleteAsync(CancellationToken stop) =>
        Attempts.RunEachAsync<Func<CancellationToken, Task>>(
            [vacant.ReadAsync, vacant.DeleteAsync], step => step(stop));
}
