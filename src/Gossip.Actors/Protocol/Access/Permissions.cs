using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// The rights in a topic: who may read, who may write, and up to which slot each log counts. A
/// topic without an owner admits everybody.
/// </summary>
/// <remarks>
/// <para>
/// Several keys can change a policy concurrently, and can revoke each other. Their entries arrive
/// in any order, yet nodes with the same entries must compute the same rights. After each change,
/// <see cref="TopicPolicyLog"/> therefore computes a new instance from all policy entries and key
/// rotations that the node holds, and from the extents of the policy logs.
/// </para>
/// <para>
/// Beginning at the founding entry, <see cref="PolicyDelegations"/> builds the tree of those who
/// may write policy, and <see cref="CountedRevocations"/> judges their revocations in a fixed
/// order. The constructor then collects the invitations and terms that count. Each log names its
/// invitation, by which <see cref="RulingOn"/> judges it. The log is admitted if its author is the
/// invited key or replaced that key, and refused if the invitation is void. It is unknown while a
/// missing entry could still admit it. Revoking an invitation leaves its logs admitted, and sets
/// the slots at which they end. See "Policies" in Protocol/README.md.
/// </para>
/// </remarks>
internal sealed class Permissions
{
    /// <summary>Cached permissions of logs; a peer chooses how many logs it names.</summary>
    private const int RulingsMax = 65_536;

    /// <summary>
    /// Most entries of one policy log: it is kept whole for ever, and read whole at each start.
    /// </summary>
    private const int PolicyLogMax = 65_536;

    private readonly TopicRef _topic;
    private readonly LogPermission _open;
    private readonly Did? _founder;
    private readonly PolicyDelegations? _delegations;
    private readonly IReadOnlyDictionary<EntryId, PolicyEntry> _held;
    private readonly KeySuccession _keySuccession;
    private readonly Func<LogId, PolicyLogExtent> _extentOf;
    private readonly Dictionary<InvitationId, PolicyChange.Invitation> _invitations = [];
    private readonly Dictionary<LogId, LogPermission> _rulings = [];

    public Permissions(
        TopicRef topic,
        IReadOnlyDictionary<EntryId, PolicyEntry> held,
        KeySuccession keySuccession,
        Func<LogId, PolicyLogExtent> extentOf)
    {
        (_topic, _held, _keySuccession, _extentOf) = (topic, held, keySuccession, extentOf);
        _open = new(
            PermissionState.Admitted, false, false, long.MaxValue, SystemTopic.SeqMax(topic.Id));
        if (IsPublic)
        {
            Readers = ReadAccess.Everyone;
            return;
        }

        if (!_held.TryGetValue(new(topic.Id.Hash), out var founding)
            || founding.Change is not PolicyChange.Founding(_, var terms, var ownersMax)
            || !founding.Log.Author.Equals(topic.Name.Owner))
        {
            // Any peer that knows the topic's id may send its policy; nothing else can be read yet.
            Readers = founding is null ? ReadAccess.Everyone : ReadAccess.Nobody;
            IsUnreadable = founding is not null;
            return;
        }

        _founder = founding.Log.Author;
        (Terms, OwnersEntriesMax) = (terms, ownersMax);
        _delegations = new(founding, held, keySuccession, extentOf);
        _invitations.EnsureCapacity(held.Count);
        foreach (var delegation in _delegations.All)
        {
            Count(delegation);
        }

        Owner = Delegations
            .Where(d => IsInForce(d) && IsOwnership(d))
            .SelectMany(Holders)
            .FirstOrDefault(_founder);
        Readers = IsUnreadable
            ? ReadAccess.Of(Governors)
            : ReadAccess.Of(Governors.Concat(Invited.Select(i => i.Author)));
    }

    public bool IsPublic => _topic.Name.IsPublic;

    /// <summary>
    /// The topic's founder, the successor that took over, or the key that replaced either; null in
    /// a public topic, and before the first policy entry is held.
    /// </summary>
    public Did? Owner { get; }

    public PolicyTerms? Terms { get; private set; }

    /// <summary>The slot of the entry that has set the terms last; 0 if none has changed them.
    /// </summary>
    public long TermsSlot { get; private set; }

    public InvitationId OwnersAdmission => InvitationId.OfOwner(_topic.Id);

    /// <summary>Most entries in each of the owner's logs; 0: no limit.</summary>
    public long OwnersEntriesMax { get; }

    /// <summary>
    /// Whether this version cannot read an entry of the policy that counts. Nothing is admitted
    /// then, and only authors of policy may read, until the node is upgraded.
    /// </summary>
    public bool IsUnreadable { get; private set; }

    public ReadAccess Readers { get; }

    /// <inheritdoc cref="Signal.TopicCarried.Writers"/>
    public ReadAccess Writers => _delegations is null || IsUnreadable
        ? ReadAccess.Nobody
        : ReadAccess.Of(Governors.Where(HoldsOwners)
            .Concat(Invited.Where(i => i.Writes).Select(i => i.Author)));

    /// <summary>The earlier keys of the current <see cref="Writers"/>.</summary>
    public IEnumerable<Did> RotatedWriters => _keySuccession.IsEmpty || IsUnreadable ? [] :
        from grant in _invitations.Where(i => i.Value.Writes && !IsRevoked(i.Key))
            .Select(i => (Invitation: i.Key, i.Value.Author))
            .Concat(Delegations.Where(d => IsInForce(d) && Holders(d).Any(HoldsOwners))
                .Select(d => (d.Invitation, d.Author)))
        from key in _keySuccession.Authors(grant.Invitation, grant.Author)
        where _keySuccession.IsRotated(grant.Invitation, key)
        select key;

    /// <summary>The keys of revoked writers and of replaced owners.</summary>
    public IEnumerable<FormerWriter> FormerWriters => _delegations is null ? [] :
    [
        .. from delegation in ReplacedDelegations
           from takeOver in _delegations.Revocations.Replacing(delegation.Invitation)
           from key in _keySuccession.Authors(delegation.Invitation, delegation.Author)
           select new FormerWriter(key, takeOver.Entry.Header.Time, WasOwner: true),
        .. from invitation in _invitations
           where invitation.Value.Writes
           from revocation in _delegations.Revocations.Against(invitation.Key)
           from key in _keySuccession.Authors(invitation.Key, invitation.Value.Author)
           select new FormerWriter(key, revocation.Entry.Header.Time, WasOwner: false),
    ];

    /// <summary>For each invitation whose key was rotated, all keys that it has had.</summary>
    public IEnumerable<RotatedKeys> RotatedInvitations => _keySuccession.IsEmpty ? [] :
        from i in _invitations
        where _keySuccession.IsRotated(i.Key, i.Value.Author)
        select new RotatedKeys(
            [.. _keySuccession.Authors(i.Key, i.Value.Author)],
            [.. _keySuccession.Holders(i.Key, i.Value.Author)],
            i.Value.Writes,
            IsRevoked(i.Key));

    /// <summary>Identities that may write policy now.</summary>
    public IEnumerable<Did> Governors =>
        Delegations.Where(IsInForce).SelectMany(Holders).Distinct();

    /// <inheritdoc cref="CountedRevocations.IsAnyVoid"/>
    public bool IsAnyRevocationVoid => _delegations?.Revocations.IsAnyVoid == true;

    /// <summary>Former owners that a successor replaced.</summary>
    public IEnumerable<Did> Replaced => ReplacedDelegations.SelectMany(Holders);

    /// <summary>What keys that may not read are told; null before the policy has come.</summary>
    public SuccessionNotices? Notices =>
        _delegations is null ? null : new(_delegations, _keySuccession);

    private IEnumerable<PolicyDelegation> ReplacedDelegations => Delegations.Where(d =>
        _delegations!.IsTakenOver(d) && _delegations.IsAppointed(d) && !IsRevoked(d.Invitation));

    /// <summary>All delegations, in force or not: the owner's first.</summary>
    private IEnumerable<PolicyDelegation> Delegations => _delegations?.All ?? [];

    /// <summary>Invitations in force, each with the key that holds it now.</summary>
    public IEnumerable<PolicyChange.Invitation> Invited => Admitted.Select(i => i.Said);

    /// <summary>As <see cref="Invited"/>, with the id of each invitation.</summary>
    public IEnumerable<(InvitationId Under, PolicyChange.Invitation Said)> Admitted =>
        _keySuccession.IsEmpty
            ? Unrevoked
            : from i in Unrevoked
              from holder in _keySuccession.Holders(i.Under, i.Said.Author)
              select (i.Under, i.Said with { Author = holder });

    /// <summary>Each change of a policy reads these many times.</summary>
    private (InvitationId Under, PolicyChange.Invitation Said)[] Unrevoked =>
        field ??= [.. _invitations.Where(i => !IsRevoked(i.Key)).Select(i => (i.Key, i.Value))];

    public IEnumerable<InvitationId> RevokedInvitations =>
        _delegations is null ? [] : _invitations.Keys.Append(OwnersAdmission).Where(IsRevoked);

    /// <summary>Invitations, also revoked ones, in whose logs checkpoints of entities count.
    /// </summary>
    public IEnumerable<InvitationId> CheckpointGrants =>
        _invitations.Where(i => i.Value.Checkpoints).Select(i => i.Key).Append(OwnersAdmission);

    /// <summary>
    /// Who is invited to write checkpoints; null: the founder does. An owner that invited itself
    /// gives way to another member, because it cannot be revoked.
    /// </summary>
    public Did? Checkpointer => Admitted.Where(i => i.Said.Checkpoints)
        .Select(i => i.Said.Author).MinBy(who => (who.Equals(Owner), who));

    /// <summary>Appointments in force.</summary>
    public IEnumerable<(Did Author, PolicyRole Role, bool MayAct)> Appointed =>
        from delegation in Delegations
        where delegation.Role is not null && IsInForce(delegation)
        from holder in Holders(delegation)
        select (holder, delegation.Role!.Value, MayAct(delegation));

    /// <summary>The owner and its successors, who are expected to hold all entries.</summary>
    public IEnumerable<Did> Custodians => Appointed
        .Where(appointed => appointed.Role == PolicyRole.Successor)
        .Select(appointed => appointed.Author).Append(Owner).OfType<Did>();

    /// <summary>Addresses of members, where the policy names them.</summary>
    public ImmutableArray<(Did Did, string Address)> Addresses =>
        [.. Invited.Where(i => i.Address.Length > 0).Select(i => (i.Author, i.Address))];

    /// <summary>Returns the keys that were rotated to this one, directly or in steps.</summary>
    public ImmutableArray<Did> FormerKeysOf(Did who) => _keySuccession.IsEmpty
        ? []
        : [.. KeySuccession.Follow(who, _keySuccession.PredecessorsOf).Skip(1)];

    /// <summary>Call it after a pass over all logs, most of which are never used again.</summary>
    public void ClearCache()
    {
        _rulings.Clear();
        _rulings.TrimExcess();
    }

    /// <summary>The permission of a log, computed once and then cached.</summary>
    public LogPermission RulingOn(LogId log)
    {
        if (IsPublic && log.Invitation == InvitationId.None)
        {
            return _open;
        }

        if (!_rulings.TryGetValue(log, out var permission))
        {
            if (_rulings.Count >= RulingsMax)
            {
                _rulings.Clear();
            }

            var permissionState = Judge(log);
            permission = new(
                permissionState,
                IsPolicyLog(log),
                _invitations.TryGetValue(log.Invitation, out var invitation) && !invitation.Writes,
                permissionState == PermissionState.Refused ? 1 : EndOf(log),
                LastOf(log));
            _rulings.Add(log, permission);
        }

        return permission;
    }

    /// <summary>
    /// The invitation under which this identity may write entries now, one without a limit if
    /// there is any; null when it may not.
    /// </summary>
    public InvitationId? WritesUnder(Did who)
    {
        if (IsPublic)
        {
            return InvitationId.None;
        }

        if (_delegations is null || IsUnreadable)
        {
            return null;
        }

        return HoldsOwners(who)
            ? OwnersAdmission
            : _invitations
                .Where(i => i.Value.Writes && Holds(who, i.Key, i.Value.Author))
                .OrderByDescending(i => (i.Value.Checkpoints, i.Value.EntriesMax == 0, i.Key))
                .Select(i => (InvitationId?)i.Key)
                .FirstOrDefault();
    }

    /// <summary>
    /// The delegation by which this identity writes policy, of several the one that permits most;
    /// null if none.
    /// </summary>
    public PolicyDelegation? DelegationOf(Did who) => DelegationsOf(who).MinBy(d =>
        (d.Role is not null, !MayAct(d), d.Role != PolicyRole.Successor, d.Invitation));

    /// <summary>
    /// The appointment by which this identity takes over, or has taken over; null if none.
    /// </summary>
    public PolicyDelegation? SuccessionOf(Did who) => DelegationsOf(who)
        .Where(d => d.Role == PolicyRole.Successor)
        .MinBy(d => (!MayAct(d), d.Invitation));

    /// <summary>
    /// The delegation in which a successor replaced this identity; null if none. By it the identity
    /// can still revoke that successor.
    /// </summary>
    public PolicyDelegation? ReplacedDelegationOf(Did who) =>
        ReplacedDelegations.FirstOrDefault(d => Holders(d).Contains(who));

    /// <summary>Whether this identity was a successor that took over, and was revoked.</summary>
    public bool IsVoidedSuccessor(Did who) => OnceOwned(who) && !Owns(who);

    /// <summary>Whether this identity holds an appointment as successor, revoked or not.</summary>
    public bool IsSuccessor(Did who) =>
        Delegations.Any(d => d.Role == PolicyRole.Successor && Holders(d).Contains(who));

    /// <summary>
    /// Whether this key is or was the owner's, or took over from it and was not revoked.
    /// </summary>
    public bool Owns(Did who) =>
        Delegations.Any(d => _delegations!.IsAuthor(d, who) && IsOwnership(d));

    /// <summary>Whether this is the founder's key, or one that replaced it.</summary>
    public bool IsFounder(Did who) =>
        Delegations.Any(d => d.Role is null && _delegations!.IsAuthor(d, who));

    /// <summary>As <see cref="Owns"/>, but a take-over that is void counts too.</summary>
    public bool OnceOwned(Did who) => Delegations.Any(d => _delegations!.IsAuthor(d, who)
        && (d.Role is null || _delegations.TakeOvers(d).Any()));

    /// <summary>Whether the entry appoints somebody, revokes an appointee, or takes over.</summary>
    public bool ChangesDelegations(PolicyEntry entry) => entry.Change is PolicyChange.Appointment
        || entry.Revoked.Any(invitation => _delegations?.Find(invitation) is not null);

    /// <summary>Whether a marked revocation or take-over ends this log.</summary>
    public bool IsEndedByMarked(LogId log) =>
        _delegations?.EndsOf(log.Invitation).Any(end => end.IsMarked) == true;

    /// <summary>
    /// Whether rotations in this log are kept. They are also under a void invitation, because some
    /// nodes stored them before they knew that it was void.
    /// </summary>
    public bool KeepsRotationsOf(LogId log) => RulingOn(log).PermissionState switch
    {
        PermissionState.Admitted => true,
        PermissionState.Refused =>
            _held.GetValueOrDefault(log.Invitation.Id)?.Grantee is { } first && IsLetIn(first, log),
        _ => false,
    };

    /// <summary>Whether the delegation permits more than to take over.</summary>
    public bool MayAct(PolicyDelegation delegation) => _delegations!.MayAct(delegation);

    /// <summary>Whether this delegation, or one below it, granted the invitation.</summary>
    public bool MayRevoke(PolicyDelegation delegation, InvitationId invitation) =>
        _delegations!.IsUnder(delegation, invitation);

    /// <summary>All invitations and appointments that this identity holds now.</summary>
    public ImmutableArray<InvitationId> AdmissionsOf(Did who) =>
    [
        .. _invitations.Where(i => Holds(who, i.Key, i.Value.Author)).Select(i => i.Key)
            .Concat(Delegations
                .Where(d => Holds(who, d.Invitation, d.Author)).Select(d => d.Invitation))
            .Order(),
    ];

    /// <summary>
    /// What a revocation of this identity names: all that it holds, and appointments that only an
    /// earlier release revoked. Revoking those again makes that final.
    /// </summary>
    public ImmutableArray<InvitationId> RevocableOf(Did who) =>
    [
        .. Delegations
            .Where(d => d.Role is not null && Holders(d).Contains(who)
                && !_delegations!.Revocations.Against(d.Invitation).Any(r => r.IsMarked))
            .Select(d => d.Invitation)
            .Union(AdmissionsOf(who))
            .Order(),
    ];

    /// <summary>
    /// Invitations that pass to the next key when this one is rotated. A replaced founder passes
    /// on its own too, since it gets it back if it revokes the successor.
    /// </summary>
    public IEnumerable<InvitationId> RotatesUnder(Did who) =>
        IsPublic ? [InvitationId.None]
        : HoldsOwners(who) || ReplacedDelegationOf(who) is { Role: null }
            ? AdmissionsOf(who).Append(OwnersAdmission)
        : AdmissionsOf(who);

    private PermissionState Judge(LogId log)
    {
        if (IsPublic)
        {
            return PermissionState.Refused;
        }

        if (_delegations is null)
        {
            return log.Invitation != InvitationId.None || IsUnreadable ? PermissionState.Unknown
                : Only(_topic.Name.Owner!, log);
        }

        return _delegations.Find(log.Invitation) is { } delegation
            && _delegations.IsAppointed(delegation)
                ? Only(delegation.Author, log)
            : IsUnreadable ? PermissionState.Unknown
            : log.Invitation == OwnersAdmission ? Only(_founder!, log)
            : _invitations.TryGetValue(log.Invitation, out var invitation)
                ? Only(invitation.Author, log)
            : IsPast(log.Invitation) ? PermissionState.Refused
            : PermissionState.Unknown;
    }

    private bool IsPolicyLog(LogId log) => !IsPublic && (_delegations is null
        ? log.Invitation == InvitationId.None && IsLetIn(_topic.Name.Owner!, log)
        : _delegations.Find(log.Invitation) is { } delegation && IsLetIn(delegation.Author, log));

    private long EndOf(LogId log) => _delegations?.EndOf(log) ?? long.MaxValue;

    private long LastOf(LogId log)
    {
        var max = IsPolicyLog(log) ? PolicyLogMax
            : _invitations.TryGetValue(log.Invitation, out var i) ? i.Writes ? i.EntriesMax : 1
            : OwnersEntriesMax;
        return max == 0 ? Dot.SeqMax : max;
    }

    private IEnumerable<PolicyDelegation> DelegationsOf(Did who) =>
        Delegations.Where(d => Holders(d).Contains(who) && IsInForce(d));

    private bool IsInForce(PolicyDelegation delegation) => _delegations!.IsAppointed(delegation)
        && !IsRevoked(delegation.Invitation)
        && !_delegations.IsTakenOver(delegation);

    private bool IsOwnership(PolicyDelegation delegation) =>
        _delegations!.IsInSuccession(delegation) && MayAct(delegation);

    private bool IsRevoked(InvitationId invitation) => _delegations!.IsRevoked(invitation);

    private bool HoldsOwners(Did who) =>
        _founder is not null && Holds(who, OwnersAdmission, _founder);

    /// <summary>Whether this identity holds the invitation now, unrevoked.</summary>
    private bool Holds(Did who, InvitationId invitation, Did first) =>
        !IsRevoked(invitation) && _keySuccession.Holders(invitation, first).Contains(who);

    private IEnumerable<Did> Holders(PolicyDelegation delegation) =>
        _keySuccession.Holders(delegation.Invitation, delegation.Author);

    /// <summary>
    /// Whether the log's author is the invited key or one that replaced it. A log that a revocation
    /// lists was admitted too, by a key rotation that may never arrive here.
    /// </summary>
    private bool IsLetIn(Did first, LogId log) => log.Author.Equals(first)
        || _keySuccession.Authors(log.Invitation, first).Contains(log.Author)
        || _delegations?.Revocations.Lists(log) == true;

    /// <summary>
    /// Whether the entry that the id names is held but is no invitation in force. An entry that
    /// waits for a gap below it, or for its author to take over, may still become one.
    /// </summary>
    private bool IsPast(InvitationId invitation) =>
        _held.TryGetValue(invitation.Id, out var entry)
        && ((entry.Seq <= _extentOf(entry.Log).Head && !AwaitsTakeOver(entry.Log))
            || _delegations!.IsPastFork(entry)
            || entry.Seq >= RulingOn(entry.Log).End);

    /// <summary>
    /// Whether this is the policy log of a successor that has not taken over, as far as is known:
    /// its take-over may be in another of its logs.
    /// </summary>
    private bool AwaitsTakeOver(LogId log) =>
        _delegations!.Find(log.Invitation) is { Role: PolicyRole.Successor } successor
        && _delegations.IsAppointed(successor)
        && !_delegations.Entries(successor)
            .Any(entry => entry.Revoked.Contains(successor.Appointer!.Invitation));

    private void Count(PolicyDelegation delegation)
    {
        foreach (var entry in _delegations!.Grants(delegation))
        {
            switch (entry.Change)
            {
                case PolicyChange.Invitation invitation:
                    _invitations[entry.Invitation] = delegation.Role == PolicyRole.Delegate
                        ? invitation with { Checkpoints = false }
                        : invitation;
                    break;
                case PolicyChange.NewTerms(var terms) when _delegations.IsInSuccession(delegation):
                    (Terms, TermsSlot) = (terms, entry.Seq);
                    break;
                case null:
                    IsUnreadable = true;
                    break;
            }
        }
    }

    /// <summary>
    /// Admits the invited key. Another is unknown, since a key rotation may still admit it; but if
    /// a revocation listed its log and is void, what was admitted by that is withdrawn.
    /// </summary>
    private PermissionState Only(Did first, LogId log) =>
        IsLetIn(first, log) ? PermissionState.Admitted
        : IsAnyRevocationVoid && _held.Values.Any(e => e.Lists(log)) ? PermissionState.Refused
        : PermissionState.Unknown;
}
