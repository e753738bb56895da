using System.Collections.Immutable;

namespace Gossip.Actors.Features.Fleets;

/// <inheritdoc cref="IRefusalEvidence"/>
internal sealed class RefusalEvidence(
    NodeContext node, CarriedTopics topics, SignalRouter router, TopicAdministration administration)
    : IRefusalEvidence
{
    // A stranger takes the offer as the sign of a hub, and would get the wrong advice.
    public bool Concerns(Did peer) => node.Options.HasGuests || topics.Invites(peer)
        || topics.Carried.Any(topic => !NoticeOf(topic, peer).IsEmpty);

    /// <summary>
    /// Site topics come first, because only so many entries fit. Memory topics are left out,
    /// because a refused peer sends no hello that says whether it knows them.
    /// </summary>
    public IEnumerable<Entry> FindFor(Did peer, bool isRefusedHere) =>
        from found in topics.Carried.Where(topic => !topic.Name.IsInMemory)
            .Select(topic => (topic.Name, Entries: EntriesOf(topic, peer, isRefusedHere)))
            .Where(found => found.Entries.Any())
        orderby FleetTopics.SiteOf(found.Name.Value) is null
        from entry in found.Entries
        select entry;

    public async Task ReceiveAsync(Did peer, IReadOnlyList<Entry> entries, bool isRefusedHere)
    {
        foreach (var topic in entries.GroupBy(entry => entry.SignedHeader.Topic))
        {
            var offer = new GossipMessage.PolicyOffer([.. topic]);
            if (isRefusedHere)
            {
                await administration.NoteOwnTopicAsync(peer, offer).ConfigureAwait(false);
            }
            else if (topics.Has(topic.Key) && !topics.NameOf(topic.Key).IsPublic
                && (node.Options.JoinOffersFrom.Contains(peer) || topics.Carried.Any(
                    carried => carried.Topic == topic.Key && carried.Invited?.Allow(peer) == true)))
            {
                router.Tell(new Signal.Received(default, peer, offer, 0));
            }
        }
    }

    private IEnumerable<Entry> EntriesOf(Signal.TopicCarried topic, Did peer, bool isRefusedHere) =>
        isRefusedHere ? NoticeOf(topic, peer)
        : node.Options.JoinOffersFrom.Contains(peer)
            ? topic.Policy.Where(e => e.Header.IsFounding && e.Header.Log.Author == peer)
        : [];

    private static ImmutableArray<Entry> NoticeOf(Signal.TopicCarried topic, Did peer) =>
        topic is { Scope: TopicScope.Global, Notices: { } notices }
        && notices.TryGetValue(peer, out var notice)
            ? notice
            : [];
}
