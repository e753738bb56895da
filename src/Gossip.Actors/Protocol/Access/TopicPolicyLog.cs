using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Signed policy entries and key rotations that are held of a topic. Permissions follow from them
/// alone, whatever the order of arrival.
/// </summary>
internal sealed class TopicPolicyLog
{
    private readonly TopicRef _topic;
    private readonly IReadOnlyDictionary<LogId, LogState> _logs;
    private readonly KeySuccession _keySuccession = new();
    private ImmutableDictionary<EntryId, PolicyEntry> _held =
        ImmutableDictionary<EntryId, PolicyEntry>.Empty;

    private bool _isNew;

    public TopicPolicyLog(
        TopicRef topic,
        IEnumerable<Entry> held,
        IReadOnlyDictionary<LogId, LogState> logs)
    {
        (_topic, _logs) = (topic, logs);
        foreach (var entry in held)
        {
            Add(entry);
        }

        Permissions = new(topic, _held, _keySuccession, ExtentOf);
    }

    /// <summary>Permissions as of the last <see cref="Settle"/>.</summary>
    public Permissions Permissions { get; private set; }

    public IEnumerable<Entry> All => _held.Values.Select(e => e.Entry).Concat(_keySuccession.All);

    /// <summary>The entries of policy logs, disputed or not, in no order.</summary>
    public IEnumerable<PolicyEntry> Changes => _held.Values;

    public bool Holds(EntryId id) => _held.ContainsKey(id) || _keySuccession.Holds(id);

    /// <summary>
    /// Adds a signed entry of a policy log, or a key rotation of any log; disputed or not. True
    /// when it is new.
    /// </summary>
    public bool Add(Entry entry)
    {
        if (Holds(entry.Id))
        {
            return false;
        }

        if (entry.Header.Statement is not null)
        {
            _keySuccession.Add(entry);
        }
        else
        {
            _held = _held.Add(entry.Id, PolicyEntry.Of(entry));
        }

        return true;
    }

    /// <summary>
    /// Has the permissions computed anew: a policy log was closed or lost a gap, for example.
    /// Public topics have no policy.
    /// </summary>
    public void Touch() => _isNew |= !_topic.Name.IsPublic;

    /// <summary>Whether this key named a successor in this topic, under this invitation.</summary>
    public bool IsRotated(InvitationId invitation, Did who) =>
        _keySuccession.IsRotated(invitation, who);

    /// <summary>
    /// Whether the erasure is permitted: to the entry's author, to a key that replaced the
    /// author's, and to the topic's owner. Former keys count too, because erasures have no order.
    /// The owner cannot erase a part, because the statement vouches for the other messages.
    /// </summary>
    public bool Allows(Erasure erasure) => MayErase(erasure.Dot.Log, erasure.By)
        && erasure.Parts.All(part => IsAuthor(erasure.Dot.Log, part.By!));

    /// <inheritdoc cref="Allows"/>
    public bool MayErase(LogId log, Did by)
    {
        return !Permissions.RulingOn(log).IsPolicyLog
            && (IsAuthor(log, by) || Permissions.Owns(by));
    }

    /// <summary>Whether the entry's author or the founder signed it, so it cannot become void.
    /// </summary>
    public bool IsFinal(Erasure erasure) =>
        IsAuthor(erasure.Dot.Log, erasure.By) || Permissions.IsFounder(erasure.By);

    private bool IsAuthor(LogId log, Did who) => who.Equals(log.Author)
        || _keySuccession.Authors(log.Invitation, log.Author).Contains(who);

    /// <summary>
    /// Whether the erasure is permitted, or was while its signer's take-over stood. An entry that
    /// was erased then may exist in no other form.
    /// </summary>
    public bool OnceAllowed(Erasure erasure) => Allows(erasure)
        || (!erasure.IsPartial && !Permissions.RulingOn(erasure.Dot.Log).IsPolicyLog
            && Permissions.OnceOwned(erasure.By));

    /// <summary>Computes the permissions anew if entries were added; true when it did.</summary>
    public bool Settle()
    {
        if (!_isNew)
        {
            return false;
        }

        (_isNew, Permissions) = (false, new(_topic, _held, _keySuccession, ExtentOf));
        return true;
    }

    /// <summary>
    /// Digest of a log; null where there is nothing to show. It covers also the policy entries and
    /// rotations that are replicated past the log's end.
    /// </summary>
    public LogDigest? DigestOf(LogState log)
    {
        var disputed = DisputedOf(log).ToArray();
        var hasVanished = _topic.Name.IsInMemory && log.HoldsNothing
            && !Permissions.RulingOn(log.Log).IsPolicyLog;
        if ((log.IsEmpty || hasVanished) && disputed.Length == 0)
        {
            return null;
        }

        // The entries of a policy log take effect without a delivery.
        var digest = log.DigestWith(disputed);
        var undelivered = log.Holdings.Head - log.NextToDeliver + 1;
        return undelivered > 0 && !Permissions.RulingOn(log.Log).IsPolicyLog
            ? digest with { Undelivered = undelivered }
            : digest;
    }

    /// <summary>
    /// Whether a policy entry is replicated although it lies past the end of its log. A revocation
    /// may count there. Other entries tell every node which invitations are void, so that none
    /// waits for the logs under them. Among the unmarked entries that release 0.1.0 has stored,
    /// only revocations outlive the end.
    /// </summary>
    public bool OutlivesEnd(PolicyEntry entry) => entry.Change is PolicyChange.Revocation
        || entry.IsMarked || Permissions.IsEndedByMarked(entry.Log);

    /// <summary>
    /// Policy entries and rotations that are replicated at or after the end of their own log.
    /// </summary>
    public IEnumerable<Entry> DisputedOf(LogState log) =>
        log.ClosedAt is null || (_held.Count == 0 && _keySuccession.IsEmpty)
            ? []
            : Of(log.Log, OutlivesEnd).Where(e => e.Header.Seq >= log.End);

    /// <summary>
    /// What a peer needs of a log that it has closed: the entries past the end here, and before
    /// them those that may void what closed it there.
    /// </summary>
    public IEnumerable<Entry> EvidenceOf(LogState log) => Permissions.RulingOn(log.Log).IsPolicyLog
        ? Of(log.Log, Permissions.ChangesDelegations).Union(DisputedOf(log))
        : DisputedOf(log);

    /// <summary>Held entries of a log that the filter accepts, and its rotations.</summary>
    public IEnumerable<Entry> Of(LogId log, Func<PolicyEntry, bool> filter) =>
        (Permissions.RulingOn(log).IsPolicyLog ? _held.Values : [])
            .Where(e => e.Log == log && filter(e))
            .Select(e => e.Entry)
            .Concat(_keySuccession.Of(log))
            .OrderBy(e => (e.Header.Seq, e.Id));

    private PolicyLogExtent ExtentOf(LogId log) => _logs.TryGetValue(log, out var state)
        ? new(state.Holdings.Head, state.Closure?.Slot ?? long.MaxValue)
        : new(0, long.MaxValue);
}

/// <summary>
/// An entry of a policy log, and its change; null when this version cannot read it.
/// </summary>
internal sealed record PolicyEntry(Entry Entry, PolicyChange? Change)
{
    /// <summary>A revocation can list thousands of logs, and is asked about each of them.</summary>
    private readonly Dictionary<LogId, long>? _lastSlots = (Change as PolicyChange.Revocation)?.Logs
        .DistinctBy(last => last.Log).ToDictionary(last => last.Log, last => last.Seq);

    public LogId Log => Entry.Header.Log;

    public long Seq => Entry.Header.Seq;

    /// <summary>The id under which others write, if this entry invites or appoints them.</summary>
    public InvitationId Invitation => new(Seq, Entry.Id);

    /// <inheritdoc cref="Header.HasFinalRevocations"/>
    public bool IsMarked => Entry.Header.HasFinalRevocations;

    /// <summary>The key that it invites or appoints; null for other changes.</summary>
    public Did? Grantee => (Change as PolicyChange.Invitation)?.Author
        ?? (Change as PolicyChange.Appointment)?.Author;

    /// <summary>The invitations and appointments that it revokes; none for other changes.</summary>
    public ImmutableArray<InvitationId> Revoked =>
        (Change as PolicyChange.Revocation)?.Admissions ?? [];

    /// <summary>The first slot of this log that it revokes; null for none.</summary>
    public long? EndOf(LogId log) =>
        Revoked.Contains(log.Invitation) ? _lastSlots!.GetValueOrDefault(log) + 1 : null;

    /// <summary>Whether it revokes the slot of the other entry.</summary>
    public bool Cuts(PolicyEntry other) => other.Seq >= EndOf(other.Log);

    /// <summary>Whether it is a revocation that names the last slot of this log.</summary>
    public bool Lists(LogId log) =>
        Revoked.Contains(log.Invitation) && _lastSlots!.ContainsKey(log);

    public static PolicyEntry Of(Entry entry)
    {
        var payloads = EntryFormat.DecodePayloads(entry.PayloadList);
        return new(
            entry,
            payloads is [var payload]
                && payload.Headers.IsEmpty
                && PolicyFormat.TryDecode(payload.Data, out var change)
                && change is PolicyChange.Founding == entry.Header.IsFounding
                    ? WithFurtherSlots(change, entry)
                    : null);
    }

    private static PolicyChange WithFurtherSlots(PolicyChange change, Entry entry) =>
        change is PolicyChange.Revocation { Logs.Length: PolicyChange.Revocation.LogsMax } full
            ? full with { Logs = [.. full.Logs, .. FurtherSlotsFormat.Decode(entry.PayloadList)] }
            : change;
}
