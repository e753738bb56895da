using System.Collections.Immutable;
using System.Numerics;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// A peer with topics that this node carries too, and the rounds that this node begins with it.
/// </summary>
internal sealed class ComparedPeer(Link link, Did did, long firstRound)
{
    /// <summary>
    /// Rounds that follow each other without a pause: enough for a topic of two million logs, and
    /// an end where a peer always claims more.
    /// </summary>
    private const int PartsMax = 256;

    /// <summary>Topics that a result describes.</summary>
    private const int DescribedMax = 100;

    /// <summary>A bit for each round that <see cref="Failures"/> looks back at.</summary>
    private const uint RememberedRounds = (1 << 16) - 1;

    /// <summary>Sum of the rounds before this one that each covered a part; else null.</summary>
    private SyncResult? _earlier;

    private int _parts;

    /// <summary>A bit for each of the last rounds of this node; set: it was not answered.</summary>
    private uint _unanswered;

    public Link Link => link;

    public Did Did => did;

    /// <summary>Whether it is a basic peer, whose rounds have no key.</summary>
    public bool IsBasic { get; init; }

    /// <summary>Whether it is connected only because of <c>admit-invited</c>.</summary>
    public bool IsGuest { get; init; }

    public SortedSet<TopicId> Topics { get; } = [];

    /// <summary>Whether it has named a topic since this node's last round began.</summary>
    public bool HasNewTopics { get; set; }

    /// <summary>Number of the last round.</summary>
    public long LastRound { get; set; } = firstRound;

    /// <summary>When the last round began; null before the first.</summary>
    public TimeSpan? Began { get; set; }

    /// <summary>
    /// When it was last compared: when this node's last round began, or the peer's ended equal.
    /// </summary>
    public TimeSpan? Compared { get; set; }

    /// <summary>How many of this node's last rounds the peer did not answer to the end.</summary>
    public int Failures => BitOperations.PopCount(_unanswered);

    /// <summary>The method that somebody asked for; null: as the options say.</summary>
    public string? Method { get; set; }

    /// <summary>Where the next round goes on in topics that one does not cover.</summary>
    public ImmutableDictionary<TopicId, LogId?> Resume { get; private set; } =
        ImmutableDictionary<TopicId, LogId?>.Empty;

    /// <summary>Whether the next round goes on at once, because this one covered a part.</summary>
    public bool HasMore => _earlier is not null;

    /// <summary>Remembers whether the peer answered a round of this node to the end.</summary>
    public void Note(bool isAnswered) =>
        _unanswered = ((_unanswered << 1) | (isAnswered ? 0u : 1u)) & RememberedRounds;

    /// <summary>
    /// Adds a round, and returns the result of all its parts so far. They are equal if each is, and
    /// the first began with the first log.
    /// </summary>
    public SyncResult Add(RoundOutcome outcome, ClockReading now)
    {
        var isWhole = _earlier?.IsEqual ?? Resume.Values.All(after => after is null);
        var hasMore = outcome is { IsEqual: true, IsPartial: true }
            && Topics.Count > 0 && ++_parts < PartsMax;
        var result = new SyncResult(
            did.ToString(),
            outcome.IsEqual && isWhole && (hasMore || !outcome.IsPartial),
            outcome.IsEqual && !isWhole ? "mended in part" : outcome.Text,
            outcome.TheyLacked + (_earlier?.Sent ?? 0),
            outcome.WeLacked + (_earlier?.Received ?? 0),
            (now.Elapsed - Began!.Value).TotalSeconds + (_earlier?.Seconds ?? 0))
        {
            Topics = [.. outcome.Topics.Take(DescribedMax)],
        };
        (Resume, _earlier) = (outcome.Resume, hasMore ? result : null);
        _parts = hasMore ? _parts : 0;
        return result;
    }
}
