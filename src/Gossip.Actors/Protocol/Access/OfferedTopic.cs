using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>A topic that a node may join because of <c>join-offers-from</c>.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="First">
/// The start of the founder's policy log. It is stored together with the join, because a topic
/// without any policy would be named to every peer.
/// </param>
internal sealed record OfferedTopic(TopicRef Topic, TopicCommit First)
{
    /// <summary>Returns null unless the offer has a founding entry that a listed key signed.
    /// </summary>
    public static OfferedTopic? Of(
        GossipMessage.PolicyOffer offer, GossipOptions options, ISigner signer, long time)
    {
        var rules = new EntryValidator(options.Network, offer.Topic, signer);
        if (offer.Entries.FirstOrDefault(entry => entry.Header.IsFounding)?.Header.Log
                is not { } log
            || !options.JoinOffersFrom.Contains(log.Author)
            || VerifiedStartOf(log, offer, rules) is not [var first, ..] entries
            || PolicyEntry.Of(first).Change is not PolicyChange.Founding(var label, _, _)
            || TopicName.Refusal($"{label}@{log.Author}") is not null)
        {
            return null;
        }

        return new(new(offer.Topic, TopicName.Of(label, log.Author)), new()
        {
            Topic = offer.Topic,
            Number = 0,
            Arrived = time,
            Entries = entries,
            Policies = entries,
            Logs = [new() { Log = log, Head = entries.Length, HeadId = entries[^1].Id }],
        });
    }

    /// <summary>Leaves gaps, forks and the end of the log to the topic's replica.</summary>
    private static ImmutableArray<Entry> VerifiedStartOf(
        LogId log, GossipMessage.PolicyOffer offer, EntryValidator rules)
    {
        var slots = offer.Entries.ToLookup(entry => entry.Dot);
        var chain = ImmutableArray.CreateBuilder<Entry>();
        var previous = EntryId.None;
        while (slots[new(log, chain.Count + 1)].ToArray() is [var next]
            && next.Header is { IsPolicy: true, IsEnd: false } && next.Header.Prev == previous
            && rules.RefusalOf(next) is null && rules.IsSigned(next))
        {
            chain.Add(next);
            previous = next.Id;
        }

        return chain.DrainToImmutable();
    }
}
