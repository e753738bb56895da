using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// Lets the members run without disks, in the seats of a shared database. The load and most checks
/// are those of the story's other features.
/// </summary>
/// <remarks>
/// With "link", they connect through the database where they must, and "routes" limits the direct
/// connections for the whole story. "link=broken" expects the link but turns it off, which shows
/// that the checks notice its absence.
/// </remarks>
internal sealed class SeatsFeature : DeploymentFeature
{
    public const string FeatureName = "seats";

    private const int ClosedPort = 7000;

    private readonly Dictionary<Machine, string[]> _peers = [];

    public override string Name => FeatureName;

    /// <summary>Returns the address of a machine's newest instance.</summary>
    public static string AddressOf(Machine machine) => $"{machine.Host}:{7700 + machine.Starts}";

    public override string PlanSettings(Dice dice) => dice.Chance(0.5) ? ""
        : dice.Chance(0.4) ? "link"
        : $"link routes={dice.Pick("none", "blocked", "refused", "to-first", "from-first")}";

    public override bool RunsOn(Machine machine) =>
        base.RunsOn(machine) && machine.Database is not null;

    public override void Prepare()
    {
        if (Settings.Find("routes") == "blocked")
        {
            var all = World.Machines.ConvertAll(machine => machine.Hardware);
            all.ForEach(from => all.ForEach(to => World.Network.GetRoute(from, to).Cut()));
        }
    }

    /// <summary>Each start has a new address, which only the database tells the others.</summary>
    public override GossipOptions Configure(Machine machine, GossipOptions options) => options with
    {
        SharedDatabase = "Host=simulated",
        ApplicationName = "shop",
        DatabaseLink = Settings.Find("link") == "",
        Listen = Listens(machine) ? AddressOf(machine) : null,
        Advertise = IsRefusing(machine) ? $"{World.Machines[0].Host}:{ClosedPort}" : null,
        DataDirectory = null,
        Bootstrap =
        [
            .. from member in World.Story.Members.Where(World.Story.KeepsDisk)
               select World.GetMachine(member).PeerAddress,
        ],
        MemberSecretFile = null,
    };

    public override void OnStarted(Instance instance)
    {
        if (World.Story.HasLink)
        {
            instance.Start(new LinkWatch(this, instance).RunAsync);
        }
    }

    /// <summary>Whether one of two machines can dial the other while there is no fault.</summary>
    public bool HaveRoute(Machine one, Machine other) => !World.Story.HasNoRoutes
        && new[] { one, other }.Any(machine => Listens(machine) && !IsRefusing(machine));

    public override Task AuditAsync(Instance instance)
    {
        // A score stays in the list for a while after its node has been forgotten.
        _peers[instance.Machine] =
        [
            .. from peer in instance.Node.Peers()
               where peer.Address.Length > 0 || peer.Reputation == PeerReputation.Unknown
               where !BillingService.Owns(peer.Address)
               select $"{peer.Address} ({peer.State})",
        ];
        return Task.CompletedTask;
    }

    public override IEnumerable<Finding> FindUnmet()
    {
        var peers =
            from node in _peers
            where node.Value.Length != World.Machines.Count - 1 && World.Story.HasOnlySeats
            select Describe("wrong-peers", $"{node.Key} lists {string.Join(", ", node.Value)}.");
        var old =
            from seat in World.Database!.List().Seats
            where seat.SinceUse > TimeSpan.FromDays(1)
            select Describe("never-deleted", $"Seat {seat.Id} has been vacant for a day.");
        return peers.Concat(old);
    }

    private bool Listens(Machine machine) => Settings.Find("routes") switch
    {
        "none" => false,
        "to-first" => machine == World.Machines[0],
        _ => true,
    };

    private bool IsRefusing(Machine machine) => Settings.Find("routes") switch
    {
        "refused" => true,
        "from-first" => machine == World.Machines[0],
        _ => false,
    };
}
