namespace Gossip.NodeSimulation;

/// <summary>A fault, or one piece of load, and when it begins.</summary>
internal sealed record Step(TimeSpan At, Command Command)
{
    /// <summary>Null for a fault.</summary>
    public string? Feature => Command.Name.Split('.') is [var feature, _] ? feature : null;
}

/// <summary>
/// All that a run depends on. The seed decides only what the steps leave open: keys, latencies
/// and the order of work items.
/// </summary>
internal sealed record Story
{
    public long Seed { get; init; }

    /// <summary>The cluster members. If there are sites, they are the nodes of the hub.</summary>
    public IReadOnlyList<string> Members { get; init; } = [];

    public IReadOnlyList<string> Sites { get; init; } = [];

    public IReadOnlyList<Command> Features { get; init; } = [];

    /// <summary>In the order of their times.</summary>
    public IReadOnlyList<Step> Steps { get; init; } = [];

    /// <summary>The checks that the story fails, because of a fault that is not fixed.</summary>
    public IReadOnlyList<KnownFault> Expected { get; init; } = [];

    public bool HasAkkaHosting => Find(AkkaHostingFeature.FeatureName) is not null;

    public bool HasSeats => Seats is not null;

    /// <summary>Whether every member has a seat, so that all of them know what is committed.
    /// </summary>
    public bool HasOnlySeats => HasSeats && !Members.Any(KeepsDisk);

    /// <summary>Whether its seats have peers outside their database.</summary>
    public bool HasOutsidePeers => !HasOnlySeats || Find(ServicesFeature.FeatureName) is not null;

    /// <summary>Whether seats that cannot dial each other must connect through the database.
    /// </summary>
    public bool HasLink => Seats?.Has("link") == true;

    /// <summary>Whether some seats can never dial each other.</summary>
    public bool NeedsLink => HasLink && Seats!.Find("routes") is not (null or "from-first");

    /// <summary>Whether no two seats can ever dial each other.</summary>
    public bool HasNoRoutes => NeedsLink && Seats!.Text("routes") != "to-first";

    /// <summary>Whether all members listen, and advertise their real addresses.</summary>
    public bool CanDialAll => Seats?.Find("routes") is null or "blocked";

    public IReadOnlyList<string> Nodes => [.. Members, .. Sites];

    private Command? Seats => Find(SeatsFeature.FeatureName);

    /// <summary>Whether a member has a disk although others have seats.</summary>
    public bool KeepsDisk(string member) =>
        HasSeats && Find(DiskMembersFeature.FeatureName) is { } disks
        && Members.Skip(1).TakeLast(disks.Has("two") && Members.Count > 3 ? 2 : 1).Contains(member);

    private Command? Find(string name) => Features.FirstOrDefault(feature => feature.Name == name);
}
