namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Checks arriving entries against the topic's permissions. An entry whose invitation is not known
/// yet waits for it: nothing is refused for want of an entry that may still come.
/// </summary>
internal sealed class AccessCheck(TopicState topic, EntryValidator rules)
{
    private readonly EntriesAwaitingPolicy _awaitingPolicy = new();

    /// <summary>
    /// Whether the policy, as far as it is known, lets this log hold the entry in its slot.
    /// </summary>
    public bool Allows(Header header, Outbox outbox)
    {
        var permission = topic.Permissions.RulingOn(header.Log);
        var refusal = permission.PermissionState switch
        {
            PermissionState.Unknown => RefusalCode.AdmissionUnknown,
            PermissionState.Refused => RefusalCode.AccessRefused,
            _ when header.IsPolicy != permission.IsPolicyLog => RefusalCode.AccessRefused,
            _ when permission.OnlyRotates && header.Statement is null => RefusalCode.AccessRefused,
            _ when header.Seq > permission.Last && !IsLastOf(permission, header) =>
                RefusalCode.LogFull,
            _ when header.Seq >= permission.End => RefusalCode.PastClosure,
            _ => (RefusalCode?)null,
        };
        if (refusal is { } code)
        {
            outbox.Refuse(code, $"{header.Dot}: the topic's policy does not allow this entry");
        }

        return refusal is null;
    }

    /// <summary>Keeps an entry until the policy changes, if there is room.</summary>
    public void HoldBack(Link link, Entry entry)
    {
        var permission = topic.Permissions.RulingOn(entry.Header.Log);
        if (permission.PermissionState == PermissionState.Unknown)
        {
            _awaitingPolicy.Add(link, entry);
        }
    }

    /// <summary>
    /// Whether the erasure of this entry's payloads is permitted. If not, the entry waits for a
    /// change of the policy.
    /// </summary>
    public bool AllowsErasure(Link link, Entry entry, Outbox outbox)
    {
        if (Erasure.Of(entry) is not { } erasure || topic.Policy.OnceAllowed(erasure))
        {
            return true;
        }

        outbox.Refuse(RefusalCode.AccessRefused,
            $"{entry.Dot}: it was erased by a node without permission");
        _awaitingPolicy.Add(link, entry);
        return false;
    }

    public (Link Link, Entry Entry)[] TakeHeldBack() => _awaitingPolicy.TakeAll();

    /// <summary>
    /// Adds a signed policy entry or key rotation that contradicts its log or lies past its end, if
    /// it is replicated all the same. It gets no slot here, and the log's digest shows it. True
    /// when it is new.
    /// </summary>
    public bool LearnLate(Entry entry)
    {
        if (!CountsPastEnd(entry) || topic.Policy.Holds(entry.Id) || !rules.IsSigned(entry))
        {
            return false;
        }

        topic.LearnWithoutSlot(entry);
        return true;
    }

    private bool CountsPastEnd(Entry entry)
    {
        var (header, permission) = (entry.Header, topic.Permissions.RulingOn(entry.Header.Log));
        return header.Statement is not null
            ? topic.Permissions.KeepsRotationsOf(header.Log)
            && header.IsPolicy == permission.IsPolicyLog
            : header.IsPolicy
                && permission.IsPolicyLog
                && header.Seq <= permission.Last
                && PolicyEntry.Of(entry) is var policy
                && (header.Seq >= Math.Min(permission.End, topic.EndOf(header.Log))
                    ? topic.Policy.OutlivesEnd(policy)
                    : policy.Change is PolicyChange.Revocation);
    }

    /// <summary>A full log can still be ended.</summary>
    private static bool IsLastOf(LogPermission permission, Header header) =>
        header.IsEnd && header.Seq == permission.Last + 1;
}
