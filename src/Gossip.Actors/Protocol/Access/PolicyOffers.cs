namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Brings a policy up to date that is too old to name the peer at hand: that of a node which was
/// restored, or away during an invitation or a key rotation. Such a node must not even admit that
/// it carries the topic, so the peer offers its policy unasked, and gets no answer. A node can also
/// join a topic by such an offer: see <see cref="OfferedTopic"/>.
/// </summary>
internal static class PolicyOffers
{
    /// <summary>The oldest entries that fit one message, several hundred; null for none.</summary>
    public static GossipMessage.PolicyOffer? Of(IEnumerable<Entry> policy) => MessageCodec
        .Split(
            policy.OrderBy(e => (!e.Header.IsFounding, e.Header.Time, e.Header.Seq, e.Id)),
            e => e.Size + WireLimits.ItemOverheadBytes)
        .Select(part => new GossipMessage.PolicyOffer(part)).FirstOrDefault();

    /// <summary>
    /// Returns the new entries in runs of one author; apply each before the next is taken. Only
    /// authors count that may read by then, and so could have brought the entry themselves: a key
    /// that is known here as rotated or revoked gains nothing. For the exceptions, see
    /// <see cref="SuccessionNotices.Accepts"/>. A bad entry ends it, and nobody is blamed, since
    /// that would be an answer.
    /// </summary>
    public static IEnumerable<Entry[]> Accept(
        GossipMessage.PolicyOffer offer, TopicState topic, EntryValidator rules)
    {
        var left = offer.Entries.Distinct()
            .Where(e => e.Header.IsPolicy || e.Header.Statement is not null)
            .Where(e => !topic.Policy.Holds(e.Id)).ToList();
        while (left.FindIndex(IsAcceptable) is >= 0 and var at)
        {
            Entry[] run = [.. left.Skip(at)
                .TakeWhile(e => AuthorOf(e).Equals(AuthorOf(left[at])) && IsAcceptable(e))];
            if (!run.All(e => rules.RefusalOf(e) is null && rules.IsSigned(e)))
            {
                yield break;
            }

            left.RemoveRange(at, run.Length);
            yield return run;
        }

        bool IsAcceptable(Entry entry) => topic.Permissions.Readers.Allow(AuthorOf(entry))
            || topic.Permissions.Notices?.Accepts(entry, rules) == true;
    }

    private static Did AuthorOf(Entry entry) => entry.Header.Log.Author;
}
