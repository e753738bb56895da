using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Fitness;

/// <summary>Since when a node has been in touch with its cluster members, or out of touch.
/// </summary>
/// <remarks>It is immutable, so that it can be read while sessions begin and end.</remarks>
internal sealed record MemberContact
{
    /// <summary>Only the latest departures matter, and keys can change with every deployment.
    /// </summary>
    private const int DeparturesMax = 256;

    /// <summary>A shorter pause hides no more than a busy network does.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(3);

    /// <summary>The member on each link, and when it connected.</summary>
    public ImmutableDictionary<Link, (Did Member, TimeSpan Since)> Links { get; private init; } =
        [];

    /// <summary>When the node started, or when its last pause ended; see <see cref="Resume"/>.
    /// </summary>
    public TimeSpan ResumedAt { get; init; }

    /// <summary>When a member last vanished without announcing its end.</summary>
    public TimeSpan LostAt => FindLastDeparture(isAnnounced: false);

    /// <summary>When a member last announced its end.</summary>
    public TimeSpan StoppedAt => FindLastDeparture(isAnnounced: true);

    /// <summary>Whether any member has been connected in this run.</summary>
    public bool HasMetMember => !Links.IsEmpty || !Departures.IsEmpty;

    private ImmutableList<Departure> Departures { get; init; } = [];

    private Pause? LastPause { get; init; }

    public MemberContact After(PauseHistory pauses) =>
        pauses.FindLast(PauseMin) is { } pause && pause != LastPause && pause.End >= ResumedAt
            ? this with { LastPause = pause, ResumedAt = Resume(pause) }
            : this;

    public MemberContact After(Signal signal, TimeSpan now) => signal switch
    {
        Signal.PeerUp(var link, { IsMember: true } peer) when !Links.ContainsKey(link) =>
            this with { Links = Links.Add(link, (peer.Did, now)) },
        Signal.PeerDown down when Links.TryGetValue(down.Link, out var ended) => this with
        {
            Links = Links.Remove(down.Link),
            Departures =
            [
                .. Departures.TakeLast(DeparturesMax - 1),
                new(ended.Member, ended.Since, now, down.IsLeaving),
            ],
        },
        _ => this,
    };

    /// <summary>Returns the contact with some of the members.</summary>
    public MemberContact Among(Predicate<Did> counts) => this with
    {
        Links = Links.Where(link => counts(link.Value.Member)).ToImmutableDictionary(),
        Departures = Departures.FindAll(departure => counts(departure.Member)),
    };

    /// <summary>Returns when a member first connected in this run; null if it has not.</summary>
    public TimeSpan? FindFirstContact(Did member) =>
        Links.Values.Concat(Departures.Select(departure => (departure.Member, departure.Since)))
            .Where(link => link.Member == member)
            .Min(link => (TimeSpan?)link.Since);

    private TimeSpan FindLastDeparture(bool isAnnounced) =>
        Departures.FindLast(departure => departure.IsAnnounced == isAnnounced).At;

    /// <summary>
    /// A node that has had no contact since its last pause keeps the time that it has run since
    /// then. Otherwise, frequent pauses would make it wait for ever.
    /// </summary>
    private TimeSpan Resume(Pause pause)
    {
        if (!Links.IsEmpty || LostAt > ResumedAt || StoppedAt > ResumedAt)
        {
            return pause.End;
        }

        var lost = pause.End - pause.Start.Elapsed - PauseMin;
        var shifted = lost > TimeSpan.Zero ? ResumedAt + lost : ResumedAt;
        return shifted < pause.End ? shifted : pause.End;
    }

    private readonly record struct Departure(
        Did Member, TimeSpan Since, TimeSpan At, bool IsAnnounced);
}
