using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>Last slot that a revocation leaves of a log.</summary>
internal readonly record struct LastSlot(LogId Log, long Seq);

/// <summary>
/// Content of a policy log's entry: one change, since its id may name an invitation.
/// </summary>
internal abstract record PolicyChange
{
    private PolicyChange()
    {
    }

    /// <summary>
    /// First entry of a topic, whose author becomes the owner. Each of the owner's own logs holds
    /// at most <paramref name="EntriesMax"/> entries; 0: no limit.
    /// </summary>
    public sealed record Founding(string Label, PolicyTerms Terms, long EntriesMax) : PolicyChange;

    public sealed record NewTerms(PolicyTerms Terms) : PolicyChange;

    /// <summary>
    /// Lets an identity read, and write if <paramref name="Writes"/>. All its logs carry the id of
    /// the invitation; a new invitation means new logs. Each holds at most
    /// <paramref name="EntriesMax"/> entries (0: no limit). Members may dial it at
    /// <paramref name="Address"/>, host:port; empty when unknown.
    /// </summary>
    public sealed record Invitation(Did Author, bool Writes, long EntriesMax, string Address)
        : PolicyChange
    {
        /// <summary>Made by the automatic inviter, which revokes it when trust falls.</summary>
        public bool IsByTrust { get; init; }

        /// <summary>Checkpoints of entities in its logs count; a delegate cannot grant it.
        /// </summary>
        public bool Checkpoints { get; init; }
    }

    /// <summary>Lets an identity write policy, in a policy log of its own.</summary>
    public sealed record Appointment(Did Author, PolicyRole Role) : PolicyChange;

    /// <summary>
    /// Revokes invitations of one author. Of its logs under them, those listed end after the slot
    /// they are listed with; every other ends before its first.
    /// </summary>
    public sealed record Revocation(
        Did Author, ImmutableArray<InvitationId> Admissions, ImmutableArray<LastSlot> Logs)
        : PolicyChange
    {
        /// <summary>Most logs in the revocation itself. Others follow it in its entry.</summary>
        public const int LogsMax = 1024;

        public const int AdmissionsMax = 1024;

        /// <summary>The first slot of this log that is revoked; null for none.</summary>
        public long? EndOf(LogId log)
        {
            if (!Admissions.Contains(log.Invitation))
            {
                return null;
            }

            foreach (var last in Logs)
            {
                if (last.Log == log)
                {
                    return last.Seq + 1;
                }
            }

            return 1;
        }
    }
}

/// <summary>Command of a user to change a topic's policy, before it is signed.</summary>
internal abstract record PolicyCommand
{
    private PolicyCommand()
    {
    }

    public sealed record Invite(
        Did Who, bool Writes, long EntriesMax, string Address) : PolicyCommand
    {
        public bool IsByTrust { get; init; }

        public bool Checkpoints { get; init; }
    }

    /// <summary>Revokes all invitations and appointments of this identity.</summary>
    public sealed record Revoke(Did Who) : PolicyCommand
    {
        /// <summary>Whether to revoke the key's successor if the key has been rotated.</summary>
        internal bool FollowsRotations { get; init; }
    }

    public sealed record Appoint(Did Who, PolicyRole Role) : PolicyCommand;

    /// <summary>The appointed successor takes the owner's place from now on.</summary>
    public sealed record TakeOver : PolicyCommand;

    public sealed record SetTerms(PolicyTerms Terms) : PolicyCommand;

    /// <summary>See <see cref="CheckpointAcknowledgements"/>.</summary>
    internal sealed record Acknowledge(ImmutableArray<LastSlot> Slots) : PolicyCommand;

    /// <summary>
    /// Shares the topic with a member that this node knows only from that member's own copy of the
    /// policy. It affects only this node, and signs nothing.
    /// </summary>
    public sealed record Confirm(Did Who) : PolicyCommand;
}
