using System.Collections.Immutable;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Features.Entities.History;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Storage;
using Gossip.Simulation.Scenarios;
using Model = Gossip.Actors.Features.Entities.Testing.ModelNode<
    Gossip.Simulation.Scenarios.Note, Gossip.Simulation.Scenarios.Note,
    Gossip.Simulation.Scenarios.Notes>;

namespace Gossip.Tests.Entities;

/// <summary>
/// A node's entities and store, under a policy that the test sets. Node 0 is the owner, nodes 1 and
/// 2 may write checkpoints, and all others are writers.
/// </summary>
internal sealed class CheckpointRig : IDisposable
{
    public static readonly long Floor = new Segment { Number = 0 }.FloorAbove;

    private static readonly TopicRef Topic = new(default, TopicName.Of("model", Model.DidOf(0)));

    private readonly MemoryStore _store = new();
    private readonly HashSet<Entry> _stored = [];
    private readonly int _number;
    private long _now = 1000;

    public CheckpointRig(int number)
    {
        (_number, Node, Catalog) = (number, new(number, _ => new Notebook()), new(_store));
        Node.Entities.Follow(View.Standing);
    }

    public Model Node { get; }

    public CheckpointCatalog Catalog { get; }

    public CheckpointIndex Checkpoints => Node.Entities.Index.Checkpoints;

    public string Order => Node.Entities.FoldOf("17").State.Order;

    public ImmutableArray<Did> Required { get; set; } = [Model.DidOf(0)];

    public List<CheckpointAcknowledgement> Given { get; } = [];

    public ImmutableArray<Dot> Revoked { get; set; } = [];

    public ImmutableArray<LogClosure> Forks { get; set; } = [];

    /// <summary>The first slot that is held of a log whose beginning is gone.</summary>
    public Dot? HeldFrom { get; set; }

    private CheckpointView View => new(
        Topic.Id,
        new(Model.DidOf(0), new() { KeepBytes = 1 }, [], true, _number == 0, null)
        {
            IsCheckpointer = _number == 2,
            MayCheckpoint = _number <= 2,
            CheckpointGrants = Invitations(3),
            Invitations = Invitations(9)
                .RemoveAll(invitation => Revoked.Any(cut => cut.Log.Invitation == invitation)),
            Acknowledgements = new(Required, [.. Given], Invitations(3)),
        },
        new(Topic.Id, 0, Clock, [], Forks, Revoked),
        new(Topic.Id, Topic.Name, Rows, []));

    private VectorClock Clock => VectorClock.Of(
        Node.Delivered.Select(entry => KeyValuePair.Create(entry.Header.Log, entry.Header.Seq)));

    private ImmutableSortedDictionary<LogId, LogDigest> Rows => HeldFrom is var (log, floor)
        ? ImmutableSortedDictionary<LogId, LogDigest>.Empty
            .Add(log, new(log, new(floor, floor - 1, IntervalSet.Empty), 0, null, 0))
        : ImmutableSortedDictionary<LogId, LogDigest>.Empty;

    /// <summary>Writes an event, then enough entries that retention could remove it.</summary>
    public void Write(string word, long filler = 0)
    {
        Node.Publish(Node.Entities.Decide(new EntityCommand("17", new Note(word)))!, _now++);
        for (var i = 0; i < filler; i++)
        {
            Node.Publish(new(new byte[1]), _now);
        }
    }

    public void Acknowledge(int by, Entry last) => Given.Add(
        new(Model.DidOf(by), last.Header.Log, last.Header.Seq) { IsByOwner = by == 0 });

    /// <summary>Lets two settling periods pass, and returns the number of released entries.
    /// </summary>
    public long Settle()
    {
        Node.Entities.Follow(View.Standing);
        Sweep(TimeSpan.Zero);
        return (long)Sweep(TimeSpan.Zero).Released.CountEntries();
    }

    public (Frontier Released, Frontier? Due) Sweep(TimeSpan settle) =>
        CheckpointCycle.Sweep(Node.Entities.Index, _now++, settle, null, isCutOff: false);

    /// <summary>Builds the index from stored entries, as a node does after a log was cut.</summary>
    public async Task RebuildAsync(IEnumerable<Entry> stored)
    {
        await _store.JoinAsync(Topic, null, default);
        await _store.LoadAsync(Topic, 1, default);
        await StoreAsync(stored);
        var view = View;
        await foreach (var (payload, entry) in new CheckpointCatalog(_store)
            .ReadWithdrawnAsync(view, new Notebook().TypeName, default))
        {
            Checkpoints.Add(payload, entry, isWithdrawn: true);
        }

        var standing = view.Standing;
        Node.Entities.Follow(standing);
        Node.Receive(stored.Where(entry => !standing.IsWithdrawn(CheckpointSource.Of(entry.Dot))));
    }

    /// <summary>Stores what was delivered, and returns the topic as it is then.</summary>
    public async Task<CheckpointView> ViewAsync()
    {
        await StoreAsync(Node.Delivered);
        return View;
    }

    /// <summary>Publishes the copies that are due at one sweep; returns their number.</summary>
    public async Task<int> KeepAsync() => await CopyAsync(
        (await Catalog.DutiesAsync(await ViewAsync(), Node.Log.Author, default)).Copies);

    public async Task<int> AcceptAsync(Did? from = null) =>
        await CopyAsync(await Catalog.ToAcceptAsync(await ViewAsync(), from, default));

    public async Task SkipMissingAsync() =>
        await PublishAsync(Catalog.SkipMissingAsync(await ViewAsync(), "Notebook", _now, default));

    public void Dispose() => Node.Dispose();

    private static ImmutableArray<InvitationId> Invitations(int count) =>
        [.. Enumerable.Range(1, count).Select(n => InvitationId.OfOwner(default) with { Seq = n })];

    private async Task<int> CopyAsync(StoredCheckpoint[] checkpoints)
    {
        foreach (var checkpoint in checkpoints)
        {
            await PublishAsync(Catalog.ReadAsync(checkpoint, default));
        }

        return checkpoints.Length;
    }

    private async Task PublishAsync(IAsyncEnumerable<ImmutableArray<Payload>> pages)
    {
        await foreach (var page in pages)
        {
            page.ToList().ForEach(payload => Node.Publish(payload, _now));
        }
    }

    private Task StoreAsync(IEnumerable<Entry> entries) => _store.CommitAsync(
        new() { Topic = Topic.Id, Number = 1, Entries = [.. entries.Where(_stored.Add)] }, 1,
        default);
}
