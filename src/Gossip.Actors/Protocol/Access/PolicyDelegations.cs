namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Delegations of the right to write policy, and the slots up to which their entries count. The
/// owner's comes with the first entry, every other with an appointment. An appointment names an
/// entry that exists, so delegations never form a circle. A grant counts while its delegation is in
/// force. <see cref="CountedRevocations"/> decides which revocations count.
/// </summary>
internal sealed class PolicyDelegations
{
    private readonly Dictionary<InvitationId, PolicyDelegation> _byInvitation = [];
    private readonly ILookup<InvitationId, PolicyEntry> _entries;
    private readonly ILookup<InvitationId, PolicyEntry> _takeOvers;
    private readonly Dictionary<LogId, long> _forks;
    private readonly Func<LogId, PolicyLogExtent> _extentOf;
    private readonly IReadOnlyDictionary<EntryId, PolicyEntry> _held;
    private readonly KeySuccession _keySuccession;

    public PolicyDelegations(
        PolicyEntry founding,
        IReadOnlyDictionary<EntryId, PolicyEntry> held,
        KeySuccession keySuccession,
        Func<LogId, PolicyLogExtent> extentOf)
    {
        (_extentOf, _held, _keySuccession) = (extentOf, held, keySuccession);
        OwnersAdmission = founding.Invitation;
        _entries = held.Values
            .OrderBy(e => (e.Seq, e.Entry.Id))
            .ToLookup(e => e.Log.Invitation);
        _forks = held.Values.GroupBy(e => e.Log).ToDictionary(log => log.Key, ForkIn);
        var waiting = new Queue<PolicyDelegation>(
            [new(founding.Log.Author, InvitationId.None, null, null)]);
        while (waiting.TryDequeue(out var delegation))
        {
            if (!_byInvitation.TryAdd(delegation.Invitation, delegation)
                || delegation.Role == PolicyRole.Delegate)
            {
                continue;
            }

            foreach (var entry in Entries(delegation))
            {
                if (entry.Change is PolicyChange.Appointment(var author, var role))
                {
                    waiting.Enqueue(
                        new(author, entry.Invitation, delegation, entry) { Role = role });
                }
            }
        }

        _takeOvers = _byInvitation.Values.SelectMany(FindTakeOvers).ToLookup(e => e.Log.Invitation);
        Revocations = new(this);
    }

    /// <summary>The invitation under which the founder writes entries.</summary>
    public InvitationId OwnersAdmission { get; }

    public CountedRevocations Revocations { get; }

    /// <summary>All delegations, in force or not: the owner's first.</summary>
    public IEnumerable<PolicyDelegation> All =>
        _byInvitation.Values.OrderBy(s => (s.Role is not null, s.Invitation));

    public PolicyDelegation? Find(InvitationId invitation) =>
        _byInvitation.GetValueOrDefault(invitation);

    /// <summary>Whether its appointment counts, and those of all delegations above it.</summary>
    public bool IsAppointed(PolicyDelegation delegation) =>
        delegation is not { Appointer: { } above, Entry: { } entry }
        || (IsUndisputed(above, entry) && MayAct(above));

    /// <summary>Whether it may write policy: a successor, once it has taken over.</summary>
    public bool MayAct(PolicyDelegation delegation) => IsAppointed(delegation)
        && (delegation.Role != PolicyRole.Successor
            || TakeOvers(delegation).Any(e => IsBeforeEnd(delegation, e)));

    /// <summary>
    /// Whether this is the founder's delegation, or follows from it by take-overs of which none is
    /// void.
    /// </summary>
    public bool IsInSuccession(PolicyDelegation delegation) =>
        delegation.Appointer is not { } above
        || (Revocations.Replacing(above.Invitation)
                .Any(takeOver => takeOver.Log.Invitation == delegation.Invitation)
            && IsInSuccession(above));

    /// <summary>Whether a successor that it appointed has taken over.</summary>
    public bool IsTakenOver(PolicyDelegation delegation) =>
        Revocations.Replacing(delegation.Invitation).Count > 0;

    /// <summary>Invitations, appointments and terms that count.</summary>
    public IEnumerable<PolicyEntry> Grants(PolicyDelegation delegation) =>
        MayAct(delegation) ? Entries(delegation).Where(e => IsUndisputed(delegation, e)) : [];

    public bool IsRevoked(InvitationId invitation) => Revocations.Against(invitation).Count > 0;

    /// <summary>The revocations and take-overs that end the logs under an invitation.</summary>
    public IEnumerable<PolicyEntry> EndsOf(InvitationId invitation) =>
        Revocations.Against(invitation).Concat(Revocations.Replacing(invitation));

    /// <summary>
    /// The first slot of a log that is revoked, or from which a successor took over; beyond all
    /// slots, if none.
    /// </summary>
    public long EndOf(LogId log) =>
        Math.Min(
            EndIn(Revocations.Against(log.Invitation), log),
            EndIn(Revocations.Replacing(log.Invitation), log));

    /// <summary>Entries under this delegation, whether they count or not.</summary>
    public IEnumerable<PolicyEntry> Entries(PolicyDelegation delegation) =>
        _entries[delegation.Invitation];

    /// <summary>A successor's take-overs, whether they count or not.</summary>
    public IEnumerable<PolicyEntry> TakeOvers(PolicyDelegation delegation) =>
        _takeOvers[delegation.Invitation];

    /// <summary>Whether this is the appointed key, or one that replaced it.</summary>
    public bool IsAuthor(PolicyDelegation delegation, Did who) =>
        _keySuccession.Authors(delegation.Invitation, delegation.Author).Contains(who);

    /// <summary>
    /// Whether the entry lies at or after a fork of its log. The held entries may show one for
    /// which no proof is kept, because it lies past the log's end or is still being looked up.
    /// </summary>
    public bool IsPastFork(PolicyEntry entry) =>
        entry.Seq >= Math.Min(_forks[entry.Log], _extentOf(entry.Log).ClosedAt);

    /// <summary>It allocates nothing, because each change asks it for every entry.</summary>
    private static long EndIn(IReadOnlyList<PolicyEntry> ends, LogId log)
    {
        var lowest = long.MaxValue;
        for (var i = 0; i < ends.Count; i++)
        {
            lowest = Math.Min(lowest, ends[i].EndOf(log) ?? long.MaxValue);
        }

        return lowest;
    }

    /// <summary>The lowest slot for which these entries of one log claim two ids.</summary>
    private static long ForkIn(IEnumerable<PolicyEntry> log)
    {
        var claims = new Dictionary<long, EntryId>(log.Count() + 1);
        return log.Min(e =>
            Math.Min(Claim(e.Seq, e.Entry.Id), Claim(e.Seq - 1, e.Entry.Header.Prev)));

        long Claim(long slot, EntryId id) =>
            claims.TryAdd(slot, id) || claims[slot] == id ? long.MaxValue : slot;
    }

    /// <summary>
    /// Whether the entry lies before any fork and the log's end, and has no gap below it, which
    /// could hide a revocation. A fork does not void what the signer's revocation keeps.
    /// </summary>
    private bool IsUndisputed(PolicyDelegation delegation, PolicyEntry entry) =>
        (Revocations.Keeps(entry) || (entry.Seq <= _extentOf(entry.Log).Head && !IsPastFork(entry)))
        && IsBeforeEnd(delegation, entry);

    private bool IsBeforeEnd(PolicyDelegation delegation, PolicyEntry entry) =>
        entry.Seq < EndOf(entry.Log) && Revocations.IsBy(delegation, entry);

    /// <summary>
    /// Whether this delegation, or one below it, granted the invitation. A successor's covers also
    /// what the delegation that it took over has granted, and that one's own invitation.
    /// </summary>
    public bool IsUnder(PolicyDelegation delegation, InvitationId invitation)
    {
        if (!_held.TryGetValue(invitation.Id, out var grant)
            || grant.Seq != invitation.Seq
            || Find(grant.Log.Invitation) is not { } granter)
        {
            return false;
        }

        if (grant.Change is PolicyChange.Founding)
        {
            // The owner's own invitation: only a successor of the owner is above it.
            return delegation is { Role: PolicyRole.Successor, Appointer.Appointer: null };
        }

        for (var above = granter; above is not null; above = above.Appointer)
        {
            if (above == delegation
                || (delegation.Role == PolicyRole.Successor && above == delegation.Appointer))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// A successor's revocations of the delegation that appointed it, from a slot where the
    /// appointment was in force.
    /// </summary>
    private IEnumerable<PolicyEntry> FindTakeOvers(PolicyDelegation delegation) =>
        delegation is { Role: PolicyRole.Successor, Appointer: { } above, Entry: { } appointed }
            ? Entries(delegation).Where(e => appointed.Seq < e.EndOf(appointed.Log)
                && !Entries(above).Any(earlier => earlier.Revoked.Contains(delegation.Invitation)
                    && !IsPastFork(earlier) && !e.Cuts(earlier)))
            : [];
}

/// <summary>
/// The right to write policy: its holder, the appointment's id, and the delegation above it.
/// </summary>
internal sealed record PolicyDelegation(
    Did Author, InvitationId Invitation, PolicyDelegation? Appointer, PolicyEntry? Entry)
{
    /// <summary>Null for the owner.</summary>
    public PolicyRole? Role { get; init; }

    /// <summary>Number of delegations above it.</summary>
    public int Depth { get; } = Appointer is null ? 0 : Appointer.Depth + 1;
}

/// <summary>Head of a policy log below its first gap, and the slot of its closure.</summary>
internal readonly record struct PolicyLogExtent(long Head, long ClosedAt);
