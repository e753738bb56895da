using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Protocol;
using static Gossip.Simulation.Completed;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Takes the place of the background task that every node runs for the checkpoints of a topic: it
/// performs what the product's <see cref="CheckpointCatalog"/> asks for.
/// </summary>
internal sealed class SimulatedKeeper
{
    private readonly Cluster _cluster;
    private (long Generation, CheckpointCatalog Catalog) _process;

    public SimulatedKeeper(Cluster cluster, SimulatedNode node, TopicRef topic)
    {
        (_cluster, Node, Topic) = (cluster, node, topic);
        cluster.Time.In(cluster.Draw.Around(node.Options.Retention.SweepInterval / 4), Sweep);
    }

    public SimulatedNode Node { get; }

    public TopicRef Topic { get; }

    /// <summary>A node that rotates its key writes nothing else until it is restarted.</summary>
    public bool IsRotating { get; set; }

    public PolicyView? Policy => Node.Record.Policies.GetValueOrDefault(Topic.Id);

    public StatusView.Delivery? Delivery => Node.Record.Deliveries.GetValueOrDefault(Topic.Id);

    public CheckpointView View => new(Topic.Id, Policy, Delivery, Status);

    public bool IsCutOff => Policy is { Invitations.IsEmpty: false } && Status?.Lags is not [_, ..];

    private StatusView.Topic? Status => Node.Record.Topics.GetValueOrDefault(Topic.Id);

    private CheckpointCatalog Catalog => _process.Generation == Node.Generation
        ? _process.Catalog
        : (_process = (Node.Generation, new(Node.Disk.Store))).Catalog;

    public void Publish(ImmutableArray<Payload> payloads)
    {
        if (!IsRotating)
        {
            Node.Publish(Topic.Id, null, payloads.ToArray());
        }
    }

    /// <summary>Accepts a withdrawn or offered checkpoint; false if none is waiting.</summary>
    public bool TryAccept()
    {
        if (Done(Catalog.StatusAsync(View, default))
            .FirstOrDefault(status => status.State != CheckpointState.Current) is not { } waiting)
        {
            return false;
        }

        Grant();
        Copy(Done(Catalog.ToAcceptAsync(View, waiting.Author, default)));
        return true;
    }

    /// <summary>Writes a checkpoint that gives up the entries which this node lacks.</summary>
    public void SkipMissing()
    {
        Grant();
        var now = Node.Clock.UnixMilliseconds;
        Catalog.SkipMissingAsync(View, SimulatedRegion.Type, now, default)
            .ToBlockingEnumerable().ToList().ForEach(Publish);
    }

    /// <summary>An owner by succession has no log in which checkpoints count.</summary>
    private void Grant()
    {
        if (Policy is not { MayCheckpoint: true })
        {
            Node.Govern(Topic, PolicyChanges.Invite(Node) with { Checkpoints = true });
            _cluster.RunFor(TimeSpan.FromMilliseconds(100));
        }
    }

    private void Sweep()
    {
        _cluster.Time.In(Node.Options.Retention.SweepInterval, Sweep);
        if (!Node.IsUp || IsRotating || Status?.Lags.Any(lag => lag.ComparedAt > 0) is not true)
        {
            return;
        }

        var (acknowledge, copies) = Done(Catalog.DutiesAsync(View, Node.Did, default));
        if (acknowledge is not null)
        {
            Node.Govern(Topic, acknowledge);
        }

        try
        {
            Copy(copies);
        }
        catch (GossipException e) when (e.Code == "entity-checkpoint")
        {
            // A node logs this and goes on; the final check finds out if anything is lost by it.
        }
    }

    private void Copy(StoredCheckpoint[] checkpoints)
    {
        foreach (var page in checkpoints
            .SelectMany(one => Catalog.ReadAsync(one, default).ToBlockingEnumerable()))
        {
            Publish(page);
        }
    }
}
