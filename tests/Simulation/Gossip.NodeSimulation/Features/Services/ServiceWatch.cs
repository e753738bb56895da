using System.Collections.Immutable;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>Checks the readiness, the peers and the problems of an instance of either service.
/// </summary>
internal sealed class ServiceWatch(ServicesFeature feature, Instance instance)
{
    /// <summary>An instance records its contacts in the database every two seconds.</summary>
    private static readonly TimeSpan RecordingTime = TimeSpan.FromSeconds(5);

    /// <summary>A dial without an answer, or a connection that falls silent, takes less.</summary>
    private static readonly TimeSpan DialTime = TimeSpan.FromSeconds(12);

    private static readonly Situation StartedAlone =
        new("services: an instance started while the other service was disturbed");

    private static readonly Situation Mixed =
        new("services: instances with and without the secret had to be connected");

    private ImmutableArray<PeerView> _peers = [];
    private ImmutableArray<PartitionView> _unreachable = [];
    private TimeSpan _lackedBillingAt = instance.CreatedAt;

    private World World => feature.World;

    private bool IsShop => !instance.Machine.IsNeighbor;

    public void Start()
    {
        instance.Start(WatchAsync);
        if (IsShop && feature.KnowsBilling)
        {
            instance.Start(() => Calls.TryAsync(CheckReadinessAsync));
        }
    }

    /// <summary>In the end, an instance lists only peers that run, and reaches the other service.
    /// </summary>
    public IEnumerable<Finding> FindUnmet()
    {
        if (!instance.IsServing)
        {
            yield break;
        }

        foreach (var peer in _peers.Where(row => !row.IsConnected && row.Address.Length > 0))
        {
            if (BillingService.Owns(peer.Address) == IsShop)
            {
                yield return feature.Describe(
                    "peer-stays", $"{instance} lists {peer.Address} ({peer.State}).");
            }
        }

        foreach (var peer in _unreachable)
        {
            yield return feature.Describe(
                "unreachable-stays", $"{instance} still misses {peer.Name} ({peer.Did}).");
        }

        if (IsShop && !World.Neighbors.Exists(IsConnectedTo))
        {
            yield return feature.Describe("apart", $"{instance} does not reach billing.");
        }
    }

    private static bool HasSecret(Instance one) => one.Node.Options.MemberSecret is not null;

    private bool IsConnectedTo(Machine other) =>
        _peers.Any(peer => peer.IsConnected && peer.Name == other.Name);

    private async Task WatchAsync()
    {
        while (instance.IsServing)
        {
            _peers = instance.Node.Peers();
            _unreachable = instance.Node.Status().Partitions;
            CheckProblems();
            if (IsShop)
            {
                FollowBilling();
                CheckOwnCluster();
            }

            await instance.DelayAsync(1.Seconds());
        }
    }

    /// <summary>No fault explains these problems, and neither does a copy.</summary>
    private void CheckProblems()
    {
        var mayBeRefused = feature.HasLateSecret && !(IsShop && HasSecret(instance));
        var problems = World.Health.ProblemsOf(instance).Where(problem => problem.Code switch
        {
            NodeProblemCodes.PeerRefused => !mayBeRefused,
            NodeProblemCodes.BootstrapUnanswered => IsShop && feature.KnowsBilling
                && World.CatchUps.Applies,
            var code => code == NodeProblemCodes.KeyShared,
        });
        foreach (var problem in problems)
        {
            feature.Fail(
                $"false-alarm.{problem.Code}", $"{instance}: {problem.Message} {problem.Remedy}");
        }
    }

    private void FollowBilling()
    {
        if (!_peers.Any(peer => peer.IsConnected && peer.Address == feature.Billing.Address)
            || World.Accidents.Include(FaultKinds.Hindrance, instance.Machine, _lackedBillingAt))
        {
            _lackedBillingAt = World.Now;
        }

        feature.KnowsBilling |= World.Now - _lackedBillingAt > RecordingTime;
    }

    /// <summary>The deployment that adds the secret does not divide the shop.</summary>
    private void CheckOwnCluster()
    {
        var since = World.Now - DialTime;
        if (World.Accidents.Include(~FaultKinds.Stop, since: since - Accidents.Aftermath))
        {
            return;
        }

        var others = World.Machines.Select(machine => machine.Serving).OfType<Instance>()
            .Where(other => other.StartedAt < since && instance.StartedAt < since)
            .Where(other => HasSecret(other) != HasSecret(instance));
        foreach (var other in others)
        {
            World.Ledger.Count(Mixed);
            if (!IsConnectedTo(other.Machine))
            {
                feature.Fail("divided", $"{instance} has no connection with {other}.");
            }
        }
    }

    /// <summary>A starting instance dials a known service once, and does not wait for it.</summary>
    private async Task CheckReadinessAsync()
    {
        World.Ledger.Count(StartedAlone, feature.Billing.WasDisturbed(World.Now));
        while (await instance.Node.CheckAsync(instance.Stopping) is [var reason, ..])
        {
            if (World.Now - instance.StartedAt > DialTime && World.CatchUps.Applies
                && !World.Accidents.Include(FaultKinds.Hindrance, since: instance.CreatedAt))
            {
                feature.Fail("ready-too-late", $"{instance} is still not ready: {reason}");
            }

            await instance.DelayAsync(0.5.Seconds());
        }
    }
}
