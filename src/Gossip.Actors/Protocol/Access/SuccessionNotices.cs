using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Policy entries for keys that a change of owner left without the right to read: the replaced
/// owner, a revoked successor, and those whom it invited. No session shares the topic with them, so
/// without a notice they would keep acknowledging writes that reach nobody.
/// </summary>
internal sealed class SuccessionNotices(PolicyDelegations delegations, KeySuccession keys)
{
    /// <summary>The counted revocations of successors, and the rotations that they need.</summary>
    public IEnumerable<Entry> Revocations => delegations.All.SelectMany(RevocationsOf).Distinct();

    /// <summary>The entries to offer to each key that is not among the readers.</summary>
    public ImmutableDictionary<Did, ImmutableArray<Entry>> ForOthersThan(ReadAccess readers) =>
        delegations.All.SelectMany(Of)
            .Where(notice => !readers.Allow(notice.To))
            .GroupBy(notice => notice.To, notice => notice.Entry)
            .ToImmutableDictionary(
                notices => notices.Key, notices => notices.Distinct().ToImmutableArray());

    private IEnumerable<(Did To, Entry Entry)> Of(PolicyDelegation seat)
    {
        var holders = keys.Holders(seat.Invitation, seat.Author);
        var invited = delegations.Entries(seat).Where(grant => grant.Grantee is not null)
            .SelectMany(grant => keys.Holders(grant.Invitation, grant.Grantee!));
        var takeOvers = delegations.Revocations.Replacing(seat.Invitation).SelectMany(WithKeys);
        return takeOvers.SelectMany(entry => holders.Select(to => (to, entry))).Concat(
            RevocationsOf(seat)
                .SelectMany(entry => holders.Concat(invited).Select(to => (to, entry))));
    }

    private IEnumerable<Entry> RevocationsOf(PolicyDelegation seat) =>
        seat.Role == PolicyRole.Successor
            ? delegations.Revocations.Against(seat.Invitation).SelectMany(WithKeys)
            : [];

    /// <summary>The entry, after the rotations that lead to its signer's key.</summary>
    private IEnumerable<Entry> WithKeys(PolicyEntry entry) => keys.All
        .Where(rotation => rotation.Header.Log.Invitation == entry.Log.Invitation)
        .Append(entry.Entry);
}
