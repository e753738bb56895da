using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Checkpoints;

/// <summary>
/// Judges checkpoints by the policy of their topic and by its closed logs. A checkpoint is
/// withdrawn when a fork or a revocation has cut off its entries. It then stays valid if an owner
/// has acknowledged it, and is void otherwise.
/// </summary>
internal sealed class CheckpointStanding
{
    /// <summary>Until the policy is known, no checkpoint counts and nothing is released.</summary>
    public static readonly CheckpointStanding Unknown = new(default, null, null);

    private readonly InvitationId _founding;
    private readonly StatusView.Delivery? _delivery;
    private readonly CheckpointAcknowledgements _acknowledgements;
    private readonly ILookup<UInt128, CheckpointAcknowledgement> _given;
    private readonly Dictionary<UInt128, Dot> _cuts = [];
    private readonly Dictionary<UInt128, long> _revokedFrom = [];
    private readonly HashSet<UInt128> _ofFormerMembers;

    public CheckpointStanding(TopicId topic, PolicyView? policy, StatusView.Delivery? delivery)
    {
        (Policy, _delivery, _founding) = (policy, delivery, InvitationId.OfOwner(topic));
        _acknowledgements = policy?.Acknowledgements ?? CheckpointAcknowledgements.None;
        _given = _acknowledgements.Given.ToLookup(given => EventId.LogOf(given.Log));
        var (closures, revoked) = (delivery?.Closures ?? [], delivery?.Revoked ?? []);
        var forks = closures.Where(closure => closure.Proof.First.Id != closure.Proof.Second.Id)
            .Select(closure => new Dot(closure.Log, closure.Slot));
        foreach (var cut in forks.Concat(revoked).OrderByDescending(cut => cut.Seq))
        {
            _cuts[EventId.LogOf(cut.Log)] = cut;
        }

        foreach (var cut in revoked)
        {
            _revokedFrom[EventId.LogOf(cut.Log)] = cut.Seq;
        }

        _ofFormerMembers =
        [
            .. closures.Select(closure => closure.Log).Concat(revoked.Select(cut => cut.Log))
                .Where(log => log.Invitation != _founding && !IsOfMember(log))
                .Select(EventId.LogOf),
        ];
    }

    public PolicyView? Policy { get; }

    /// <summary>The first slot that does not count, of each log that was cut.</summary>
    public IReadOnlyDictionary<UInt128, Dot> Cuts => _cuts;

    /// <summary>Whether some node may hold a withdrawn checkpoint.</summary>
    public bool MayHaveWithdrawn => _cuts.Values.Any(cut => WasGranted(cut.Log))
        || _acknowledgements.Grantees
            .Any(grantee => grantee != _founding && !Policy!.Invitations.Contains(grantee));

    /// <summary>Slots with checkpoints that the owner or a successor holds.</summary>
    public IEnumerable<SeenLog> Acknowledged =>
        from log in _given
        from given in log
        where !given.IsRevoked && IsRequired(given.By) && given.Seq < EndOf(log.Key)
        select new SeenLog(log.Key, given.Seq);

    /// <summary>The standing in a topic whose founder has made no change to its policy.</summary>
    public static CheckpointStanding OfFounder(TopicRef topic)
    {
        var founding = InvitationId.OfOwner(topic.Id);
        return topic.Name.Owner is not { } owner
            ? Unknown
            : new(topic.Id, new(owner, null, [], false, false, null)
            {
                CheckpointGrants = [founding],
                Acknowledgements = new([owner], [], [founding]),
            }, null);
    }

    /// <summary>Whether this standing still follows from the given views.</summary>
    public bool IsOf(PolicyView? policy, StatusView.Delivery? delivery) =>
        ReferenceEquals(Policy, policy)
        && (_delivery?.Closures ?? []).SequenceEqual(delivery?.Closures ?? [])
        && (_delivery?.Revoked ?? []).SequenceEqual(delivery?.Revoked ?? []);

    /// <summary>Whether checkpoints in this log count.</summary>
    public bool IsGranted(LogId log) => Policy?.CheckpointGrants.Contains(log.Invitation) is true;

    /// <summary>Whether checkpoints in this log count, or did before an act became void.</summary>
    public bool WasGranted(LogId log) => _acknowledgements.Grantees.Contains(log.Invitation);

    public bool IsOfMember(LogId log) => Policy?.Invitations.Contains(log.Invitation) is true;

    public bool IsOfFormerMember(UInt128 log) => _ofFormerMembers.Contains(log);

    /// <summary>Whether this key must acknowledge a checkpoint before events are deleted.</summary>
    public bool IsRequired(Did who) => _acknowledgements.Required.Contains(who);

    /// <summary>The first slot of a log that does not count; beyond all slots, if none.</summary>
    public long EndOf(UInt128 log) => _cuts.TryGetValue(log, out var cut) ? cut.Seq : long.MaxValue;

    public bool IsWithdrawn(CheckpointSource source) => source.Seq >= EndOf(source.Log);

    /// <summary>
    /// Whether a checkpoint may be used. The owner's own checkpoint needs no acknowledgement, so it
    /// survives a fork of the owner's log.
    /// </summary>
    public bool IsValid(CheckpointSource source) => !IsWithdrawn(source)
        || _given[source.Log].Any(given => given.IsByOwner && given.Seq >= source.Seq)
        || (source.Author.Equals(Policy?.Owner)
            && source.Seq < _revokedFrom.GetValueOrDefault(source.Log, long.MaxValue));

    /// <summary>Returns who must acknowledge a checkpoint and has not done so.</summary>
    public IEnumerable<Did> MissingFor(CheckpointSource source) =>
        _acknowledgements.Required.Where(who => !who.Equals(source.Author)
            && !_given[source.Log].Any(given => given.By.Equals(who) && given.Seq >= source.Seq));

    /// <summary>Whether the owner and all successors hold a checkpoint that counts.</summary>
    public bool IsAcknowledged(CheckpointSource source) =>
        !_acknowledgements.Required.IsEmpty && !IsWithdrawn(source) && !MissingFor(source).Any();

    /// <summary>Returns a frontier without the slots that were cut off.</summary>
    public Frontier WithoutCuts(Frontier frontier) =>
        _cuts.Aggregate(frontier, (rest, cut) => rest.Before(cut.Key, cut.Value.Seq));

    /// <summary>Whether one checkpoint makes another unnecessary on every node.</summary>
    public bool Replaces(Checkpoint one, Checkpoint other) =>
        one.Outranks(other) && one.Frontier.Contains(WithoutCuts(other.Frontier));
}

/// <summary>The entry that completes a checkpoint.</summary>
/// <param name="Log">Digest of its log, as in <see cref="EventId"/>.</param>
/// <param name="Seq">Its slot.</param>
/// <param name="Author">The key that signed it.</param>
internal sealed record CheckpointSource(UInt128 Log, long Seq, Did Author)
{
    public static CheckpointSource Of(Dot dot) =>
        new(EventId.LogOf(dot.Log), dot.Seq, dot.Log.Author);
}
