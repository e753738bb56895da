using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Policy entries for keys that have lost the right to read: revoked members, the replaced owner, a
/// successor whose appointment is void or revoked, and those whom a revoked one invited.
/// No session shares the topic with them, so without a notice they would keep acknowledging writes
/// that reach nobody.
/// </summary>
internal sealed class SuccessionNotices(PolicyDelegations delegations, KeySuccession keys)
{
    /// <summary>
    /// Keys of one revoked invitation whose rotations offers may bring. An honest node needs a few;
    /// a revoked key must not make nodes store any number.
    /// </summary>
    private const int RotatedKeysMax = 16;

    /// <summary>The counted revocations of successors, and the entries that they need.</summary>
    private IEnumerable<Entry> Revocations => delegations.All.SelectMany(RevocationsOf).Distinct();

    /// <summary>The entries to offer to each key that is not among the readers.</summary>
    public ImmutableDictionary<Did, ImmutableArray<Entry>> ForOthersThan(ReadAccess readers) =>
        delegations.All.SelectMany(each => Of(each).Concat(ForRevokedMembersOf(each)))
            .Where(notice => !readers.Allow(notice.To))
            .GroupBy(notice => notice.To, notice => notice.Entry)
            .ToImmutableDictionary(
                notices => notices.Key, notices => notices.Distinct().ToImmutableArray());

    /// <summary>
    /// Whether an offered entry is taken although its author may not read here. A replaced owner
    /// and a rival successor still sign appointments, take-overs and revocations that can count,
    /// and their second entry for a slot proves a fork.
    /// The rotation of a key whose rights are void says where to send its notice.
    /// </summary>
    public bool Accepts(Entry entry, EntryValidator rules)
    {
        var (log, isRotation) = (entry.Header.Log, entry.Header.Statement is not null);
        var delegation = delegations.Find(
            log.Invitation == delegations.OwnersAdmission ? InvitationId.None : log.Invitation);
        if (delegation is { Role: not PolicyRole.Delegate } && PrecedesItsRevokers(delegation))
        {
            return keys.Holders(log.Invitation, delegation.Author).Contains(log.Author)
                && (isRotation || (rules.RefusalOf(entry) is null && CanCount(delegation, entry)));
        }

        return isRotation && delegations.All.Where(IsRevokedSuccessor).SelectMany(GrantsOf)
            .Any(grant => grant.Id == log.Invitation
                && keys.Holders(grant.Id, grant.To).Contains(log.Author)
                && keys.Authors(grant.Id, grant.To).Count < RotatedKeysMax);
    }

    private bool CanCount(PolicyDelegation delegation, Entry entry) =>
        PolicyEntry.Of(entry) is { Change: PolicyChange.Appointment } or { Revoked.IsEmpty: false }
        || delegations.Entries(delegation).Any(held => held.Entry.Dot == entry.Dot);

    private IEnumerable<(Did To, Entry Entry)> Of(PolicyDelegation delegation)
    {
        var replaced =
            from to in keys.Holders(delegation.Invitation, delegation.Author)
            where delegations.IsTakenOver(delegation)
                || (delegation.Role == PolicyRole.Successor && !delegations.IsAppointed(delegation))
            let notice = EndsFrom(delegation).SelectMany(WithProof).Concat(Revocations)
            from entry in IsReplacedOwner(delegation) ? notice.SelectMany(WithEarlier) : notice
            select (to, entry);
        return replaced.Concat(
            from entry in RevocationsOf(delegation)
            from grant in GrantsOf(delegation)
            from to in keys.Holders(grant.Id, grant.To)
            select (to, entry));
    }

    private IEnumerable<(Did To, Entry Entry)> ForRevokedMembersOf(PolicyDelegation delegation) =>
        from grant in delegations.Entries(delegation)
        where grant.Change is PolicyChange.Invitation
        from revocation in delegations.Revocations.Against(grant.Invitation)
        from to in keys.Holders(grant.Invitation, grant.Grantee!)
        from entry in WithProof(revocation)
        select (to, entry);

    /// <summary>
    /// The take-overs that end this delegation or one above it, and the entries that show a fork
    /// before one of their appointments.
    /// </summary>
    private IEnumerable<PolicyEntry> EndsFrom(PolicyDelegation delegation)
    {
        var takeOvers = delegations.Revocations.Replacing(delegation.Invitation);
        return delegation is { Appointer: { } above, Entry: { } appointment }
            ? takeOvers.Concat(EndsFrom(above)).Concat(delegations.Entries(above).Where(entry =>
                entry.Log == appointment.Log && entry.Seq <= appointment.Seq
                && delegations.IsPastFork(entry)))
            : takeOvers;
    }

    /// <summary>
    /// Whether only rivals that were appointed later have revoked it, or nobody. If it has revoked
    /// them too, it wins; both sides must be able to find that out.
    /// </summary>
    private bool PrecedesItsRevokers(PolicyDelegation delegation) =>
        delegations.Revocations.Against(delegation.Invitation).All(revocation =>
            delegations.Find(revocation.Log.Invitation) is { Role: PolicyRole.Successor } rival
            && (delegation.Depth, delegation.Invitation)
                .CompareTo((rival.Depth, rival.Invitation)) < 0);

    private bool IsReplacedOwner(PolicyDelegation delegation) => delegations.IsTakenOver(delegation)
        && delegations.IsAppointed(delegation) && !delegations.IsRevoked(delegation.Invitation);

    /// <summary>
    /// The entry and those before it in its log, because nothing counts above a gap. Only a
    /// replaced owner is told that much: it could take the topic back and read them anyway.
    /// </summary>
    private IEnumerable<Entry> WithEarlier(Entry entry) =>
        (delegations.Find(entry.Header.Log.Invitation) is { } by ? delegations.Entries(by) : [])
            .Where(earlier => earlier.Log == entry.Header.Log && earlier.Seq < entry.Header.Seq)
            .Select(earlier => earlier.Entry)
            .Append(entry);

    private bool IsRevokedSuccessor(PolicyDelegation delegation) =>
        delegation.Role == PolicyRole.Successor && delegations.IsRevoked(delegation.Invitation);

    /// <summary>A delegation's own appointment, and all that it has granted.</summary>
    private IEnumerable<(InvitationId Id, Did To)> GrantsOf(PolicyDelegation delegation) =>
        delegations.Entries(delegation).Where(grant => grant.Grantee is not null)
            .Select(grant => (grant.Invitation, grant.Grantee!))
            .Append((delegation.Invitation, delegation.Author));

    private IEnumerable<Entry> RevocationsOf(PolicyDelegation delegation) =>
        IsRevokedSuccessor(delegation)
            ? delegations.Revocations.Against(delegation.Invitation).SelectMany(WithProof)
            : [];

    /// <summary>The entry, and its signer's appointments, take-overs and rotations.</summary>
    private IEnumerable<Entry> WithProof(PolicyEntry entry)
    {
        yield return entry.Entry;
        for (var delegation = delegations.Find(entry.Log.Invitation); delegation is not null;
            delegation = delegation.Appointer)
        {
            var invitation = delegation.Invitation;
            var proof = delegations.TakeOvers(delegation).Append(delegation.Entry)
                .OfType<PolicyEntry>()
                .Select(policy => policy.Entry)
                .Concat(keys.All.Where(rotation => rotation.Header.Log.Invitation == invitation));
            foreach (var part in proof)
            {
                yield return part;
            }
        }
    }
}
