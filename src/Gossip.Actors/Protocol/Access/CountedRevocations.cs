namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Decides which revocations and take-overs count. Revoking an appointee is final: nothing counts
/// that it signs past the cut or in a fork of its log, and a revoked successor's take-over is void.
/// </summary>
/// <remarks>
/// Each entry is judged once, and only by the entries that were judged before it, so the definition
/// is not circular. The order follows from the entries alone: first revocations of successors, then
/// take-overs, then all others; within each step the owner first, then successors in the order of
/// their appointment, then delegates. Between entries that all lack the mark
/// <see cref="Header.HasFinalRevocations"/>, every revocation counts, as it did when they were
/// signed. One marked entry is enough, so an appointee gains nothing by leaving the mark out.
/// </remarks>
internal sealed class CountedRevocations
{
    private readonly PolicyDelegations _delegations;
    private readonly Dictionary<InvitationId, List<PolicyEntry>> _against = [];

    /// <summary>Take-overs in effect, by the invitation of the delegation that they end.</summary>
    private readonly Dictionary<InvitationId, List<PolicyEntry>> _takeOvers = [];
    private readonly HashSet<EntryId> _kept = [];

    public CountedRevocations(PolicyDelegations delegations)
    {
        _delegations = delegations;
        var batches =
            from signer in delegations.All
            from entry in delegations.Entries(signer)
            where !entry.Revoked.IsEmpty
            group (signer, entry) by (
                StepOf(signer, entry), signer.Role == PolicyRole.Delegate, signer.Depth,
                signer.Invitation);
        foreach (var batch in batches.OrderBy(batch => batch.Key))
        {
            // A batch is judged as a whole, since a successor may revoke itself.
            foreach (var (signer, entry) in batch.Where(b => Counts(b.signer, b.entry)).ToArray())
            {
                Add(signer, entry);
            }
        }
    }

    private enum Step
    {
        RevokesSuccessor,
        TakesOver,
        Other,
    }

    /// <summary>
    /// Whether a revocation or a fork is void, although it may have counted when entries were
    /// stored.
    /// </summary>
    public bool IsAnyVoid { get; private set; }

    /// <summary>The revocations of an invitation or appointment that count.</summary>
    public IReadOnlyList<PolicyEntry> Against(InvitationId invitation) =>
        _against.GetValueOrDefault(invitation) ?? (IReadOnlyList<PolicyEntry>)[];

    /// <summary>The take-overs that end the delegation with this invitation.</summary>
    public IReadOnlyList<PolicyEntry> Replacing(InvitationId invitation) =>
        _takeOvers.GetValueOrDefault(invitation) ?? (IReadOnlyList<PolicyEntry>)[];

    /// <summary>Whether a revocation of the log's invitation lists this log.</summary>
    public bool Lists(LogId log) => Against(log.Invitation).Any(r => r.Lists(log));

    /// <summary>Whether a key that holds the delegation signed the entry.</summary>
    public bool IsBy(PolicyDelegation signer, PolicyEntry entry) =>
        _delegations.IsAuthor(signer, entry.Log.Author) || Lists(entry.Log);

    /// <summary>Whether the entry is in a <see cref="KeptBranch"/>, which no fork voids.</summary>
    public bool Keeps(PolicyEntry entry) => _kept.Contains(entry.Entry.Id);

    private bool IsDisputed(PolicyEntry entry) => _delegations.IsPastFork(entry) && !Keeps(entry);

    private Step StepOf(PolicyDelegation signer, PolicyEntry entry) =>
        entry.Revoked.Any(invitation => _delegations.Find(invitation)?.Role == PolicyRole.Successor
            && _delegations.IsUnder(signer, invitation))
            ? Step.RevokesSuccessor
        : _delegations.TakeOvers(signer).Contains(entry) ? Step.TakesOver
        : Step.Other;

    private bool Counts(PolicyDelegation signer, PolicyEntry entry)
    {
        var counts = HasAuthority(signer, entry) && !IsVoidTakeOver(signer, entry);
        IsAnyVoid |= !counts
            && (signer.Role != PolicyRole.Successor || _delegations.TakeOvers(signer).Any());
        return counts;
    }

    /// <summary>
    /// Whether the signer had the right to sign the entry, and each delegation above it the right
    /// to sign the appointment below. A take-over ends no revocation: the owner's key is the root.
    /// </summary>
    private bool HasAuthority(PolicyDelegation signer, PolicyEntry entry)
    {
        var isMarked = entry.IsMarked;
        while (signer is { Appointer: { } above, Entry: { } appointment })
        {
            if (!IsBeforeCut(signer, entry, isMarked)
                || (signer.Role == PolicyRole.Successor && !_delegations.TakeOvers(signer)
                    .Any(takeOver => IsBeforeCut(signer, takeOver, isMarked))))
            {
                return false;
            }

            isMarked |= appointment.IsMarked;
            if (isMarked && (IsDisputed(appointment)
                || Replacing(above.Invitation).Any(takeOver => takeOver.Cuts(appointment))))
            {
                return false;
            }

            (signer, entry) = (above, appointment);
        }

        return true;
    }

    private bool IsBeforeCut(PolicyDelegation signer, PolicyEntry entry, bool isMarked) =>
        IsBy(signer, entry) && !Against(signer.Invitation)
            .Any(revocation => (isMarked || entry.IsMarked || revocation.IsMarked)
                && (revocation.Cuts(entry) || IsDisputed(entry)));

    /// <summary>Whether a revoked successor ends its appointer, before its cut or after.</summary>
    private bool IsVoidTakeOver(PolicyDelegation signer, PolicyEntry entry) =>
        signer is { Role: PolicyRole.Successor, Appointer: { } above }
        && entry.Revoked.Any(i => i == above.Invitation || i == _delegations.OwnersAdmission)
        && Against(signer.Invitation).Any(revocation => entry.IsMarked || revocation.IsMarked);

    private void Add(PolicyDelegation signer, PolicyEntry entry)
    {
        if (_delegations.TakeOvers(signer).Contains(entry))
        {
            Add(_takeOvers, signer.Appointer!.Invitation, entry);
        }

        foreach (var invitation in entry.Revoked.Where(i => _delegations.IsUnder(signer, i)))
        {
            Add(_against, invitation, entry);
            if (entry.IsMarked && _delegations.Find(invitation) is { } revoked)
            {
                KeepBranches(entry, revoked);
            }
        }
    }

    private void KeepBranches(PolicyEntry revocation, PolicyDelegation revoked)
    {
        foreach (var kept in revocation.Entry.Header.Clock
            .Where(last => last.Log.Invitation == revoked.Invitation)
            .SelectMany(last => KeptBranch.Of(last, _delegations.Entries(revoked))))
        {
            _kept.Add(kept.Entry.Id);
            IsAnyVoid |= _delegations.IsPastFork(kept);
        }
    }

    private static void Add(
        Dictionary<InvitationId, List<PolicyEntry>> lists, InvitationId key, PolicyEntry entry)
    {
        if (!lists.TryGetValue(key, out var list))
        {
            lists.Add(key, list = []);
        }

        list.Add(entry);
    }
}
