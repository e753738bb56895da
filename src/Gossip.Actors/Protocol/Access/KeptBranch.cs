using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// The entries of an appointee's policy log that its revocation keeps. The cut is only a slot
/// number, so the revoked key could still fork its log below it, to backdate a change or to void
/// what it had granted. The revocation therefore also names the last entry that it keeps.
/// </summary>
/// <remarks>
/// The name is in the header's clock, which has no other meaning in a policy entry. Stored entries
/// have this form.
/// </remarks>
internal static class KeptBranch
{
    /// <summary>
    /// The clock for a new entry of a policy log; empty unless it revokes an appointee.
    /// </summary>
    public static ImmutableArray<CausalDependency> ClockFor(
        Payload payload, LogId own, TopicPolicyLog policy)
    {
        if (!PolicyFormat.TryDecode(payload.Data, out var change)
            || change is not PolicyChange.Revocation { Admissions.IsEmpty: false } revocation)
        {
            return [];
        }

        var logs = policy.Changes.ToLookup(entry => entry.Log);
        return
        [
            .. revocation.Logs
                .Where(last => last.Log != own && last.Log.Invitation != InvitationId.None)
                .Select(last => logs[last.Log].Where(e => e.Seq <= last.Seq).MaxBy(e => e.Seq))
                .OfType<PolicyEntry>()
                .Take(ProtocolLimits.ClockComponentsMax)
                .Select(e => new CausalDependency(e.Log, e.Seq, e.Entry.Id.Hash.Prefix)),
        ];
    }

    /// <summary>
    /// The named entry and all before it in its log; none until all are held, because a gap could
    /// hide a revocation.
    /// </summary>
    public static List<PolicyEntry> Of(CausalDependency last, IEnumerable<PolicyEntry> held)
    {
        var (branch, prefix) = (new List<PolicyEntry>(), last.IdPrefix);
        foreach (var entry in held.Where(e => e.Log == last.Log).OrderByDescending(e => e.Seq))
        {
            if (entry.Seq == last.Seq - branch.Count && entry.Entry.Id.Hash.Prefix == prefix)
            {
                branch.Add(entry);
                prefix = entry.Entry.Header.Prev.Hash.Prefix;
            }
        }

        return branch.Count == last.Seq ? branch : [];
    }
}
