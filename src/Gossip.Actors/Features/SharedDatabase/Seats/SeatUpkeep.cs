using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Latest;
using Gossip.Actors.Features.Removal;
using Gossip.Actors.Features.SharedDatabase.Retention;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Tunnels;
using Gossip.Actors.Features.TopicActors;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>Runs the work of an instance that has a seat, at its start and then as jobs.</summary>
internal sealed class SeatUpkeep(
    NodeContext node, NodeProblems problems, SeatWatch watch, SeatPeers peers,
    ApplicationTopics topics, OtherSeats others, OtherServices services)
{
    /// <summary>Enough for a connection that has broken. After that, the start fails.</summary>
    private const int StartAttempts = 3;

    public ApplicationTopics Topics => topics;

    public SeatCatchUp CatchUp => others.CatchUp;

    public OtherSeats Others => others;

    public SeatView View => watch.View;

    public SharedStore Store => others.Store;

    public required SeatDeletion Deletion { get; init; }

    public required RetiredApplications Retired { get; init; }

    /// <inheritdoc cref="SeatWatch.Lost"/>
    public Task Lost => field ??= LogLossAsync();

    public static SeatUpkeep? Add(
        NodeFrame frame, OtherSeats? others, SeatTransport? transport,
        PeerAdministration administration, TopicAdministration joining, RemovalFeature removal,
        TopicActorsFeature actors, LatestTopics latest, GroupDirectory groups)
    {
        if (others is not { Lease: var lease, Store: var store, CatchUp: var catchUp })
        {
            return null;
        }

        var (node, facts, all, dialer) = (frame.Node, frame.Facts, frame.Topics, frame.Dialer);
        var leaving = removal.Leaving;
        var watch = new SeatWatch(node, lease, others, frame.Storage, facts, all, latest, dialer);
        var topics = new ApplicationTopics(frame, store, lease, watch, joining, leaving, latest)
        {
            Import = others.Import,
        };
        var tunnels = transport is null ? null : new SeatTunnels(node, transport, dialer);
        var peers = new SeatPeers(node, administration, dialer, tunnels);
        var services = new OtherServices(node, others, facts, all, frame.Outputs.PeerProblems);
        var seats = new SeatUpkeep(node, frame.Problems, watch, peers, topics, others, services)
        {
            Deletion = new(frame, store, lease, others, groups),
            Retired = new(node, frame.Storage, store, lease, watch, facts, leaving),
        };

        var (lifecycle, jobs) = (frame.Lifecycle, frame.Jobs);
        others.Import?.AddToNode();
        frame.Problems.AddSource(seats.FindProblems);
        lifecycle.OnStart(StartStage.Store, stop => seats.BeginAsync(jobs, stop));
        lifecycle.OnStart(StartStage.Services, stop => seats.JoinTopicsAsync(jobs, stop));
        lifecycle.OnStart(StartStage.CatchUp, stop => seats.ConnectAsync(jobs, stop));
        StorePoll.AddTo(frame, store, catchUp.MergeGroupsAsync);
        seats.Deletion.AddToNode();
        StrandedMessages.AddTo(frame, others);
        SeatRetention.AddTo(frame, others, actors, latest, groups);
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
        var failure = await Attempts.CatchAsync(topics.FollowAsync(stop)).WaitAsync(stop)
            .ConfigureAwait(false);
        jobs.Start(new(
            "seat-topics", "The node cannot follow the topics of its application",
            topics.FollowAsync)
        {
            Area = ProblemArea.Topic,
            NextChange = () => others.NextView,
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
            NextChange = () => others.NextView,
        });
        jobs.Start(services.Job);
        if (peers.Tunnels is { } tunnels)
        {
            jobs.Start(new(
                "seat-routes", "The node cannot try the direct routes to the other instances",
                late => tunnels.MoveToDirectRoutesAsync(watch.View, late))
            {
                FirstDelay = SeatTunnels.DirectRetryInterval,
                Interval = SeatTunnels.DirectRetryInterval,
            });
        }

        await Attempts.RepeatAsync(() => watch.RefreshAsync(stop), StartAttempts, PauseAsync)
            .ConfigureAwait(false);
        CatchUp.Start();
        await CatchUp.WaitForFirstAsync(stop).ConfigureAwait(false);

        Task PauseAsync() => Task.Delay(SeatLease.RenewalInterval, node.Time, stop);
    }

    private IEnumerable<NodeProblem> FindProblems() => watch.Lost.IsCompleted
        ? [DescribeLoss()]
        : peers.FindProblems(watch.View).Concat(FindTooNew()).Concat(services.FindProblems());

    private IEnumerable<NodeProblem> FindTooNew() =>
        from seat in watch.View.Vacant
        where watch.View.List.IsTooNew(seat)
        select new NodeProblem(
            NodeProblemCodes.SeatTooNew,
            $"Seat {seat.Id} of '{seat.Application}' is vacant and was written by a newer release, "
            + "so this instance may not see all of its messages.",
            "Run an instance of the newer release.")
        {
            Subject = $"seat {seat.Id}",
        };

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
}
