using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// A topic that a node may join because of <c>join-offers-from</c>, or because its own key has
/// founded it.
/// </summary>
/// <param name="Topic">The topic.</param>
/// <param name="First">
/// The start of the founder's policy log. It is stored together with the join, because a topic
/// without any policy would be named to every peer.
/// </param>
internal sealed record OfferedTopic(TopicRef Topic, TopicCommit First)
{
    /// <summary>When it was founded, in Unix milliseconds.</summary>
    public long FoundedAt => First.Entries[0].Header.Time;

    public PolicyChange.Founding Founding =>
        (PolicyChange.Founding)PolicyEntry.Of(First.Entries[0]).Change!;

    /// <summary>
    /// The founding entry alone. Invitations must come through an ordinary offer, after which a
    /// peer that has shown its own invitation is unconfirmed, because it may have been revoked.
    /// </summary>
    public TopicCommit OnlyFounding => First with
    {
        Entries = [First.Entries[0]],
        Policies = [First.Entries[0]],
        Logs = [First.Logs[0] with { Head = 1, HeadId = First.Entries[0].Id }],
    };

    public static bool IsFoundedBy(Did key, GossipMessage.PolicyOffer offer) =>
        offer.Entries.Any(entry => entry.Header.IsFounding && entry.Header.Log.Author == key);

    /// <summary>Returns null unless a listed key or this node has signed a founding entry in it.
    /// </summary>
    public static OfferedTopic? Of(
        GossipMessage.PolicyOffer offer, GossipOptions options, ISigner signer, long time)
    {
        var rules = new EntryValidator(options.Network, offer.Topic, signer);
        if (offer.Entries.FirstOrDefault(entry => entry.Header.IsFounding)?.Header.Log
                is not { } log
            || !(options.JoinOffersFrom.Contains(log.Author) || log.Author == signer.Self)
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
