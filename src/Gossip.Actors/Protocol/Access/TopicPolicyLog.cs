using System.Collections.Immutable;
using Gossip.Actors.Wire;

namespace Gossip.Actors.Protocol;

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
    /// </summary>
    public bool Allows(Erasure erasure) => MayErase(erasure.Dot.Log, erasure.By);

    /// <inheritdoc cref="Allows"/>
    public bool MayErase(LogId log, Did by)
    {
        return !Permissions.RulingOn(log).IsPolicyLog
            && (by.Equals(log.Author)
                || _keySuccession.Authors(log.Invitation, log.Author).Contains(by)
                || Permissions.Owns(by));
    }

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
    /// Digest of a log; null where there is nothing to show. It covers also the revocations and
    /// rotations past the log's end.
    /// </summary>
    public LogDigest? DigestOf(LogState log)
    {
        var disputed = DisputedOf(log).ToArray();
        return log.IsEmpty && disputed.Length == 0 ? null : log.DigestWith(disputed);
    }

    /// <summary>
    /// Revocations and rotations at or after the end of their own log: they still count, so peers
    /// must be able to find and pull them.
    /// </summary>
    public IEnumerable<Entry> DisputedOf(LogState log) =>
        log.ClosedAt is null || (_held.Count == 0 && _keySuccession.IsEmpty)
            ? []
            : _held.Values
                .Where(e => e.Log == log.Log && e.Change is PolicyChange.Revocation)
                .Select(e => e.Entry)
                .Concat(_keySuccession.Of(log.Log))
                .Where(e => e.Header.Seq >= log.End)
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
    public LogId Log => Entry.Header.Log;

    public long Seq => Entry.Header.Seq;

    /// <summary>The id under which others write, if this entry invites or appoints them.</summary>
    public InvitationId Invitation => new(Seq, Entry.Id);

    public static PolicyEntry Of(Entry entry)
    {
        var payloads = EntryFormat.DecodePayloads(entry.PayloadList);
        return new(
            entry,
            payloads is [var payload]
                && payload.Headers.IsEmpty
                && PolicyFormat.TryDecode(payload.Data, out var change)
                && change is PolicyChange.Founding == entry.Header.IsFounding
                    ? change
                    : null);
    }
}
