namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Decides which pulled entries keep the age that they have on the sender. Only a node that is new
/// to the topic adopts ages, and only from members. For any other node an old entry is one that
/// arrives late, and its consumers must get their full time to handle it.
/// </summary>
/// <param name="topic">The topic.</param>
/// <param name="hasMembers">
/// If not, the peers that the node dials tell it the order for quotas, which they could also choose
/// by what they send first. Their ages expire nothing.
/// </param>
internal sealed class AgeAdoption(TopicState topic, bool hasMembers)
{
    private readonly Dictionary<Link, Signal.Subscribed> _peers = [];
    private readonly HashSet<Link> _sources = [];

    /// <summary>The members that are preferred now, because they tell ages.</summary>
    public IReadOnlyCollection<Link> Sources =>
        topic.Facts.IsFirstCopy ? _sources : Array.Empty<Link>();

    public bool WantsAgesFrom(Link link) =>
        _peers.GetValueOrDefault(link) is { IsBasic: false } && topic.Facts.IsFirstCopy;

    public void Add(Signal.Subscribed peer)
    {
        if (peer.IsMember || (peer.IsOutbound && !hasMembers))
        {
            _peers[peer.Link] = peer;
            _sources.UnionWith(peer is { IsMember: true, IsBasic: false } ? [peer.Link] : []);
        }
    }

    public void Remove(Link link)
    {
        _peers.Remove(link);
        _sources.Remove(link);
    }

    /// <summary>Records the ages of the entries that were admitted from an answer.</summary>
    public void Adopt(
        Link link, GossipMessage.PullResponse answer, Entry[] admitted, PendingCommit commit,
        ClockReading now)
    {
        if (_peers.ContainsKey(link))
        {
            Adopt(AgeOf, admitted, commit, now);
        }

        // The author's clock may be wrong, so it can order entries but never expire them.
        EntryAge AgeOf(Entry entry) => answer.Ages?.GetValueOrDefault(entry.Dot) switch
        {
            { } told => _peers[link].IsMember ? told : told with { ForExpiry = 0 },
            null => new(0, Math.Clamp(now.UnixMilliseconds - entry.Header.Time, 0, EntryAge.Max)),
        };
    }

    private void Adopt(
        Func<Entry, EntryAge> ageOf, Entry[] admitted, PendingCommit commit, ClockReading now)
    {
        if (admitted.Length > 0 && topic.Facts.IsFirstCopy)
        {
            var ages = new Dictionary<Dot, EntryAge>();
            EntryAge.AddRounded(ages, admitted.Select(entry => (entry.Dot, ageOf(entry))));
            foreach (var (dot, age) in ages)
            {
                (commit.Ages ??= [])[dot] = (age, now.UnixMilliseconds);
            }
        }
    }
}
