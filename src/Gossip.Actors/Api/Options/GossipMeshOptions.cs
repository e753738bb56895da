namespace Gossip.Actors;

/// <summary>
/// Bounds of a topic's mesh: the links on which a node pushes entries. Up to
/// <see cref="DegreeMax"/> subscribers are all in it. The defaults are GossipSub's in Ethereum.
/// </summary>
public sealed record GossipMeshOptions
{
    internal const int DegreeMaxMost = 4096;
    internal static readonly TimeSpan BackoffMost = TimeSpan.FromHours(1);

    /// <summary>
    /// Links to reach when there are too few or too many. Half are the nearest, half are random:
    /// so with eight a network of thousands stays connected when half of its nodes die at once.
    /// </summary>
    public int Degree { get; init; } = 8;

    /// <summary>Below so many links others are grafted at once.</summary>
    public int DegreeMin { get; init; } = 6;

    /// <summary>Above so many links some are pruned, and no graft is accepted.</summary>
    public int DegreeMax { get; init; } = 12;

    /// <summary>
    /// Links among them that this node dialled, if there are so many: strangers who connect cannot
    /// fill the mesh.
    /// </summary>
    public int OutboundMin { get; init; } = 3;

    /// <summary>
    /// Links on which the first entry of a log is passed on, one of them random. With fewer it is
    /// slower, and more nodes must ask for it; each more costs a copy.
    /// </summary>
    public int FirstLinks { get; init; } = 4;

    /// <summary>
    /// Links that push each log to this node once they are found; the others tell heads only. Each
    /// more costs a copy of every entry, and brings the next one without a wait when a link fails.
    /// </summary>
    public int Sources { get; init; } = 1;

    /// <summary>
    /// Messages a second that tell one peer how far a busy topic got. With eight peers that tell,
    /// a push that failed is noticed well before the next round.
    /// </summary>
    public int HeadsPerSecond { get; init; } = 2;

    /// <summary>
    /// Such messages that go without that limit after a quiet time: enough for new logs to find
    /// their lanes.
    /// </summary>
    public int HeadsBurst { get; init; } = 32;

    /// <summary>Time for which a peer whose graft was refused must not try again.</summary>
    public TimeSpan Backoff { get; init; } = TimeSpan.FromMinutes(1);

    internal IEnumerable<string> Refusals() =>
        OutboundMin <= DegreeMin && DegreeMin <= Degree && Degree <= DegreeMax
            ? []
            : [
                "mesh: outbound-min, degree-min, degree and degree-max must each be at least "
                + $"the one before, not {OutboundMin}, {DegreeMin}, {Degree}, {DegreeMax}",
            ];
}
