using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Records which checkpoints of entities the owner and the successors hold. Whoever can cut a
/// checkpointer's log must hold a checkpoint before its events are deleted, so that a later
/// revocation or take-over keeps it.
/// </summary>
/// <remarks>
/// An acknowledgement is an entry of the signer's policy log, because a successor may have no other
/// log, and because policy is never trimmed or delivered to readers. It is encoded as a revocation
/// that names slots but no invitation, which changes no right. Stored entries have this form.
/// </remarks>
/// <param name="Required">The acting owner and each successor.</param>
/// <param name="Given">The highest slot that each key has acknowledged in each log.</param>
/// <param name="Grantees">
/// Invitations that were ever given the right to write checkpoints, even by an act that is void.
/// </param>
internal sealed record CheckpointAcknowledgements(
    ImmutableArray<Did> Required,
    ImmutableArray<CheckpointAcknowledgement> Given,
    ImmutableArray<InvitationId> Grantees)
{
    /// <summary>
    /// Most acknowledgements by one key: a quarter of a policy log, so that there is always room
    /// for revocations. At one checkpoint a day that lasts for 44 years.
    /// </summary>
    public const int PerKeyMax = 16_384;

    public static readonly CheckpointAcknowledgements None = new([], [], []);

    public static CheckpointAcknowledgements Of(TopicPolicyLog policy)
    {
        var permissions = policy.Permissions;
        if (permissions.Owner is not { } owner)
        {
            return None;
        }

        var successors = permissions.Appointed
            .Where(appointed => appointed.Role == PolicyRole.Successor)
            .Select(appointed => appointed.Author);
        return new(
            [.. successors.Append(owner).Distinct().Order()],
            [.. GivenIn(policy)],
            [.. GranteesIn(policy), permissions.OwnersAdmission]);
    }

    /// <summary>Returns the entry by which this node acknowledges these slots.</summary>
    public static PolicyAnswer Answer(
        ImmutableArray<LastSlot> slots, Did self, TopicPolicyLog policy) =>
        policy.Changes.Count(entry => entry.Log.Author.Equals(self) && !SlotsIn(entry).IsEmpty)
            < PerKeyMax
            ? new([new PolicyChange.Revocation(self, [], slots)])
            : new(
                [], "log-full",
                $"This node key has acknowledged {PerKeyMax} checkpoints, which is the limit. Run "
                + "gossip key rotate, and raise retention.entity-settle on the checkpointer.");

    private static ImmutableArray<LastSlot> SlotsIn(PolicyEntry entry) =>
        entry.Change is PolicyChange.Revocation { Admissions.IsEmpty: true } revocation
            ? revocation.Logs
            : [];

    private static IEnumerable<CheckpointAcknowledgement> GivenIn(TopicPolicyLog policy) =>
        from entry in policy.Changes
        from slot in SlotsIn(entry)
        where Counts(entry.Log, entry.Seq, policy.Permissions)
        group slot.Seq by (entry.Log.Author, slot.Log) into given
        let seq = given.Max()
        select new CheckpointAcknowledgement(given.Key.Author, given.Key.Log, seq)
        {
            IsByOwner = policy.Permissions.Owns(given.Key.Author),
            IsRevoked = !Counts(given.Key.Log, seq, policy.Permissions),
        };

    private static bool Counts(LogId log, long seq, Permissions permissions) =>
        seq < permissions.RulingOn(log).End;

    private static IEnumerable<InvitationId> GranteesIn(TopicPolicyLog policy)
    {
        var delegates = policy.Changes
            .Where(entry => entry.Change is PolicyChange.Appointment(_, PolicyRole.Delegate))
            .Select(entry => entry.Invitation)
            .ToHashSet();
        return policy.Changes
            .Where(entry => entry.Change is PolicyChange.Invitation { Checkpoints: true }
                && !delegates.Contains(entry.Log.Invitation))
            .Select(entry => entry.Invitation);
    }
}

/// <summary>A key's statement that it holds the checkpoints of a log up to a slot.</summary>
internal sealed record CheckpointAcknowledgement(Did By, LogId Log, long Seq)
{
    /// <summary>Whether the key owns the topic, or did when it signed.</summary>
    public bool IsByOwner { get; init; }

    /// <summary>Whether the policy has revoked the slot since.</summary>
    public bool IsRevoked { get; init; }
}
