using Gossip.Actors;
using Gossip.Actors.Api.Contracts;

namespace Gossip.NodeSimulation;

/// <summary>
/// Adds and removes sites on the first node of the hub. Each command waits until that node runs,
/// and is repeated until it succeeds.
/// </summary>
internal sealed class FleetOperator(FleetFeature fleet)
{
    private static readonly Situation AddedAgain =
        new("fleet: a problem made the operator add a site again");

    /// <summary>Within this time, a removal reaches the nodes that are connected.</summary>
    private static readonly TimeSpan SpreadTime = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, TimeSpan> _removedAt = [];
    private readonly Queue<(string Site, bool Removes)> _commands = [];

    /// <summary>Has a site once for each reason to keep it out, because faults overlap.</summary>
    private readonly List<string> _excluded = [];

    private World World => fleet.World;

    /// <summary>Adds the present keys of a site, unless it is meant to stay out.</summary>
    public void Add(string site)
    {
        if (!_excluded.Contains(site))
        {
            _commands.Enqueue((site, Removes: false));
        }
    }

    /// <summary>Whether the whole hub has known of the removal of a site from a time until now.
    /// </summary>
    public bool IsOutSince(string site, TimeSpan time) =>
        _removedAt.TryGetValue(site, out var at) && at + SpreadTime < time
        && !World.Accidents.All.Any(accident => !accident.Machines[0].IsSite
            && (FaultKinds.DiskLoss.HasFlag(accident.Kind) || (World.Story.Members.Count > 1
                && accident.Kind != FaultKinds.Clock && accident.From <= at + SpreadTime
                && !(accident.Until + Accidents.Aftermath < at))));

    /// <summary>Keeps a site from being added until <see cref="Admit"/>.</summary>
    public void Exclude(string site) => _excluded.Add(site);

    public void Remove(string site)
    {
        Exclude(site);
        _commands.Enqueue((site, Removes: true));
    }

    public void Admit(string site)
    {
        _excluded.Remove(site);
        Add(site);
    }

    public void WorkAt(Instance hub) => hub.KeepRunning("fleet command", async () =>
    {
        while (hub.IsServing)
        {
            await (_commands.Count > 0 ? RunNextCommandAsync(hub) : hub.DelayAsync(1.Seconds()));
        }
    });

    /// <summary>Returns false if the problem needs no remedy that is specific to fleets.</summary>
    public bool TryRemedy(Instance instance, NodeProblem problem)
    {
        if (problem.Code == NodeProblemCodes.TopicDuplicated
            && problem.Remedy.StartsWith("Restart", StringComparison.Ordinal))
        {
            var stop = Command.Parse($"stop at={instance}");
            World.Loop.Schedule(TimeSpan.Zero, () => Fault.Get(stop.Name).Inject(World, stop));
            return true;
        }

        if (!AsksToAddSites(problem))
        {
            return false;
        }

        World.Ledger.Count(AddedAgain);
        var machine = instance.Machine;
        foreach (var site in machine.IsSite ? [machine.Original.Name] : World.Story.Sites)
        {
            Add(site);
        }

        return true;
    }

    public IEnumerable<Finding> FindUnmet() => _commands.Select(command =>
        fleet.Describe("command-fails", $"The hub cannot add or remove {command.Site}."));

    private static bool AsksToAddSites(NodeProblem problem) => problem.Code switch
    {
        NodeProblemCodes.SiteNotAdded or NodeProblemCodes.SiteRefused
            or NodeProblemCodes.TopicAwaited => true,
        NodeProblemCodes.TopicForgotten or NodeProblemCodes.TopicDuplicated
            or NodeProblemCodes.TopicNotInvited or NodeProblemCodes.TopicNoPolicy =>
            FleetFeature.ChannelOf(problem.Topic!) is not null,
        _ => false,
    };

    private async Task CheckListAsync(Instance hub, string site, bool isRemoved)
    {
        var state = (await hub.Node.Fleet.ListAsync()).FirstOrDefault(s => s.Name == site)?.State;
        if ((state is null || state == SiteState.Removed != isRemoved) && !fleet.HasOwnerLostDisk)
        {
            fleet.Fail("wrong-state", $"{hub} lists {site} as '{state}'.");
        }
    }

    private async Task RunNextCommandAsync(Instance hub)
    {
        var (site, removes) = _commands.Peek();
        var sites = hub.Node.Fleet;
        if (!removes)
        {
            _removedAt.Remove(site);
            await sites.AddAsync(site, fleet.Keys.OfSite(site), force: true);
            hub.Note($"operator added {site}");
            await CheckListAsync(hub, site, isRemoved: false);
        }
        else if ((await sites.ListAsync()).Any(listed => listed.Name == site))
        {
            if (!_removedAt.ContainsKey(site))
            {
                await Calls.TryAsync(() => fleet.Readers.RecordHeldAsync(hub, site));
            }

            await sites.RemoveAsync(site);
            _removedAt.TryAdd(site, World.Now);
            hub.Note($"operator removed {site}");
            await CheckListAsync(hub, site, isRemoved: true);
        }

        _commands.Dequeue();
    }
}
