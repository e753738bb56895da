using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Features.Removal;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Viewing;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Keeps a node without a seat up to date with the seats, topics and groups of a shared database.
/// See docs/internals/seats.md. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // A semaphore without a wait handle holds no resources.
internal sealed class DatabaseViewer(ViewerStore store, NodeFacts facts)
#pragma warning restore CA1001
{
    /// <summary>Instances renew their seats, and look for messages, as often.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly Dictionary<TopicId, ViewedTopic> _shown = [];
    private volatile HashSet<Did> _seatKeys = [];

    public string Name => store.Database.Name;

    public string Network => store.Database.Network;

    public SeatList Seats { get; private set; } = SeatList.Empty;

    /// <summary>Says in whole sentences what the viewer leaves out of this database.</summary>
    public IReadOnlyList<string> Notes { get; private set; } = [];

    /// <summary>Replaces a job that may write with one that ends at once.</summary>
    public static Job Restrict(Job job) =>
        job.ServesViewers ? job : new(job.Name, job.Failure, _ => Task.CompletedTask);

    /// <summary>Returns null unless the node only shows a shared database.</summary>
    public static DatabaseViewer? Add(
        NodeFrame frame, Publisher publisher, TopicAdministration administration,
        TopicLeaving leaving, GroupsFeature groups, ISigner signer)
    {
        var viewer = frame.Storage.Features.Database is ViewerStore viewed
            ? new DatabaseViewer(viewed, frame.Facts)
            : null;
        viewer?.AddTo(frame, publisher, administration, leaving, groups, signer);
        return viewer;
    }

    private void AddTo(
        NodeFrame frame, Publisher publisher, TopicAdministration administration,
        TopicLeaving leaving, GroupsFeature groups, ISigner signer)
    {
        publisher.Close(
            new(GossipErrorCodes.WriteRefused, "The viewer of a database cannot publish."));
        frame.Roles.Add<IStoredDecisions>(
            new GroupDecisions(frame.Node, this, store, signer, RefreshAsync));
        frame.Lifecycle.OnStart(StartStage.Services, BeginAsync);
        frame.StartJobAt(StartStage.CatchUp, new(
            "database-view", "The viewer cannot read the database", RefreshAsync)
        {
            FirstDelay = Interval,
            Interval = Interval,
            RetryDelay = Interval,
            ServesViewers = true,
        });
        StorePoll.AddTo(frame, store, mergeGroups: null);

        // The counts of dead letters are exact only when those have been read.
        async Task BeginAsync(CancellationToken stop)
        {
            await RefreshAsync(stop).ConfigureAwait(false);
            foreach (var view in groups.Directory.All.Select(group => group.View)
                .Where(view => groups.DeadLetters.Count(view.Id, view.State) > 0))
            {
                await groups.DeadLetters.ListAsync(view.Id, view.State, stop).ConfigureAwait(false);
            }
        }

        async Task RefreshAsync(CancellationToken stop)
        {
            await _turn.WaitAsync(stop).ConfigureAwait(false);
            try
            {
                var topics = await store.AskAsync(ReadDatabase, stop).ConfigureAwait(false);
                await FollowTopicsAsync(topics, frame.Topics, administration, leaving, stop)
                    .ConfigureAwait(false);
                await FollowGroupsAsync(topics, groups.Directory, stop).ConfigureAwait(false);
            }
            finally
            {
                _turn.Release();
            }
        }
    }

    /// <summary>Whether a node has a seat, or had one.</summary>
    public bool IsKeyOfSeat(Did node) => _seatKeys.Contains(node);

    private List<ViewedTopic> ReadDatabase(SqlSession session)
    {
        var seats = Seats = ViewerQueries.ReadSeats(session, store.Database);
        _seatKeys =
        [
            .. seats.Seats.Select(seat => seat.Did),
            .. FormerSeats.Read(session, Network).Select(seat => seat.Did),
        ];

        // Their message ids count. As members, they would be expected to connect.
        facts.Members.FormerSeats =
            _seatKeys.Union(ViewerQueries.ReadMembers(session, Network)).ToHashSet();
        var topics = ViewerQueries.ReadTopics(session);
        Notes =
        [
            .. from topic in topics
               where topic.HasRegions && !topic.Topic.Name.IsInternal
               select $"Topic '{topic.Topic.Name}' is kept apart for several regions. Only the "
                   + "region that had it first is shown.",
            .. from seat in seats.Seats
               where seat.Format != seats.Format && seats.IsAwaited(seat)
               select $"{seat.DescribeOccupant()} runs another release, so its messages and "
                   + "progress may be missing, and it may not follow decisions.",
        ];
        return topics;
    }

    private async Task FollowTopicsAsync(
        List<ViewedTopic> stored, CarriedTopics carried, TopicAdministration administration,
        TopicLeaving leaving, CancellationToken stop)
    {
        var numbers = stored.ToDictionary(each => each.Topic.Id, each => each.Number);
        foreach (var topic in carried.All.Where(IsGone).ToList())
        {
            await leaving.DropAsync(topic, stop).ConfigureAwait(false);
            _shown.Remove(topic.Id);
        }

        await administration
            .StartManyAsync(
                [.. stored.Select(each => each.Topic).Where(topic => !carried.Has(topic.Id))],
                some => Task.WhenAll(some.Select(CarryAsync)), (_, _) => { }, stop)
            .ConfigureAwait(false);

        bool IsGone(TopicRef topic) => !numbers.TryGetValue(topic.Id, out var number)
            || (_shown.TryGetValue(topic.Id, out var shown) && shown.Number != number);

        Task CarryAsync(TopicRef topic) =>
            carried.ChangeAsync(topic.Id, () => administration.CarryAsync(topic), stop);
    }

    private async Task FollowGroupsAsync(
        List<ViewedTopic> stored, GroupDirectory directory, CancellationToken stop)
    {
        var changed = stored.FindAll(each => each != _shown.GetValueOrDefault(each.Topic.Id));
        var ids = changed.ConvertAll(each => each.Topic.Id);
        var states = SeatGroups
            .Decode(await store.ReadOtherGroupsAsync(ids, stop).ConfigureAwait(false))
            .ToLookup(row => row.Group, row => row.State);
        ids.SelectMany(directory.In).Select(group => group.Id).Where(id => !states.Contains(id))
            .ToList().ForEach(directory.Forget);
        foreach (var group in states)
        {
            directory.Update(new(group.Key, GroupDecisions.Merge(group), [], GroupProblems.None));
        }

        changed.ForEach(each => _shown[each.Topic.Id] = each);
    }
}
