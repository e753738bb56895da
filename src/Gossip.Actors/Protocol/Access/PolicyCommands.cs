using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Access;

/// <summary>
/// Answer to a user's command: changes of the policy to be signed, none when the policy says so
/// already, or a refusal with its code and reason.
/// </summary>
internal sealed record PolicyAnswer(
    ImmutableArray<PolicyChange> Changes, string? Code = null, string Reason = "");

/// <summary>Answers users' commands from the policy as it is held here.</summary>
internal static class PolicyCommands
{
    private static readonly PolicyAnswer Already = new([]);

    public static PolicyAnswer Of(PolicyCommand wish, Did self, TopicState topic)
    {
        var permissions = topic.Permissions;
        if (permissions.IsPublic)
        {
            return Refusal(
                "topic-public",
                "A public topic has no owner and no policy. Use an owned topic instead.");
        }

        if ((ReplacedDelegationFor(wish, self, permissions) ?? permissions.DelegationOf(self))
            is not { } delegation)
        {
            return Refusal(PolicyView.LostOwnershipOf(permissions, self)
                ?? "Only the topic's owner, or a node that it appointed, can change the policy.");
        }

        if (topic.IsOverQuota)
        {
            return Refusal($"The change would not reach any peer. {PolicyEnforcement.OverQuota}");
        }

        if (wish is PolicyCommand.Acknowledge(var slots))
        {
            return CheckpointAcknowledgements.Answer(slots, self, topic.Policy);
        }

        if (wish is PolicyCommand.TakeOver)
        {
            return TakeOver(self, delegation, topic);
        }

        if (!permissions.MayAct(delegation))
        {
            return Refusal(
                "A successor must take over the topic before it can change the policy. Run gossip "
                + "topic take-over.");
        }

        return wish switch
        {
            PolicyCommand.Revoke(var who) { FollowsRotations: true } =>
                Revoke(CurrentKeyOf(who, permissions), self, delegation, topic),
            PolicyCommand.Revoke(var who) => Revoke(who, self, delegation, topic),
            PolicyCommand.Appoint or PolicyCommand.SetTerms
                or PolicyCommand.Invite { Checkpoints: true }
                when delegation.Role == PolicyRole.Delegate =>
                Refusal("A delegate can only invite and revoke nodes."),
            PolicyCommand.Invite { Checkpoints: true, Who: var who }
                when permissions.Checkpointer is { } other && !other.Equals(who)
                    && !other.Equals(permissions.Owner) =>
                Refusal($"{other} already writes the checkpoints. Revoke it first."),
            PolicyCommand.Invite invite => Invite(invite, permissions),
            PolicyCommand.Appoint(var who, var role) =>
                permissions.Appointed.Any(a => a.Author.Equals(who) && a.Role == role)
                    ? Already
                    : new([new PolicyChange.Appointment(who, role)]),
            PolicyCommand.SetTerms(var terms) =>
                terms == permissions.Terms ? Already : new([new PolicyChange.NewTerms(terms)]),
            _ => throw new System.Diagnostics.UnreachableException(),
        };
    }

    /// <summary>
    /// The delegation by which a replaced owner revokes a successor; null for any other command.
    /// </summary>
    public static PolicyDelegation? ReplacedDelegationFor(
        PolicyCommand wish, Did self, Permissions permissions) =>
        wish is PolicyCommand.Revoke(var who) && permissions.IsSuccessor(who)
            ? permissions.ReplacedDelegationOf(self)
            : null;

    private static PolicyAnswer Invite(PolicyCommand.Invite wish, Permissions permissions)
    {
        var (who, writes, entriesMax, address) = wish;
        var standing = permissions.Invited.Where(i => i.Author.Equals(who)).ToArray();
        if (standing.Length == 0 || (wish.Checkpoints && !who.Equals(permissions.Checkpointer)))
        {
            return new(
            [
                new PolicyChange.Invitation(who, writes, entriesMax, address)
                {
                    IsByTrust = wish.IsByTrust,
                    Checkpoints = wish.Checkpoints,
                },
            ]);
        }

        return standing.Any(i => i.Writes == writes && i.EntriesMax == entriesMax)
            ? Already
            : Refusal(
                "already-invited",
                $"{who} is already invited on other terms. Revoke it first, and then invite it "
                + "again. Its existing logs are kept, and it starts new ones.");
    }

    private static Did CurrentKeyOf(Did who, Permissions permissions) =>
        permissions.RotatedInvitations
            .Where(rotated => !rotated.IsRevoked && rotated.Replaced.Contains(who))
            .SelectMany(rotated => rotated.Holders).FirstOrDefault(who);

    private static PolicyAnswer Revoke(
        Did who, Did self, PolicyDelegation delegation, TopicState topic)
    {
        // Of two successors that took over on two sides of a partition, one can end the dispute.
        // The founder can end any successor's ownership.
        var mayOverrule = delegation.Role != PolicyRole.Delegate && !who.Equals(self);
        if (who.Equals(topic.Permissions.Owner)
            && !(mayOverrule && topic.Permissions.IsSuccessor(who)))
        {
            return Refusal("The owner cannot be revoked. It can leave the topic instead.");
        }

        var admissions = topic.Permissions.RevocableOf(who)
            .RemoveAll(a => !topic.Permissions.MayRevoke(delegation, a));
        return admissions.IsEmpty
            ? Refusal(
                "member-unknown",
                $"{who} is not an invited node that this node may revoke. A delegate can revoke "
                + "only its own invitations.")
            : new([RevocationOf(who, admissions, topic)]);
    }

    /// <summary>
    /// Revokes the delegation above, and invites this node: the right to write policy is none to
    /// write entries. Asked again, it does what is still missing.
    /// </summary>
    private static PolicyAnswer TakeOver(Did self, PolicyDelegation delegation, TopicState topic)
    {
        var permissions = topic.Permissions;
        if (delegation.Role is null
            || permissions.SuccessionOf(self) is not { Appointer: { } above } succession)
        {
            return Refusal("Only an appointed successor can take over the topic.");
        }

        var changes = ImmutableArray.CreateBuilder<PolicyChange>();
        if (!permissions.MayAct(succession))
        {
            changes.Add(RevocationOf(
                above.Author,
                above.Role is null
                    ? [above.Invitation, permissions.OwnersAdmission]
                    : [above.Invitation],
                topic));
        }

        if (!permissions.Invited.Any(i =>
            i.Author.Equals(self) && i is { Writes: true, EntriesMax: 0 }))
        {
            changes.Add(new PolicyChange.Invitation(self, true, 0, ""));
        }

        return new(changes.DrainToImmutable());
    }

    /// <summary>Keeps what is held of each log, and names the longest logs first.</summary>
    private static PolicyChange.Revocation RevocationOf(
        Did who, ImmutableArray<InvitationId> admissions, TopicState topic) => new(
        who,
        [.. admissions.Take(PolicyChange.Revocation.AdmissionsMax)],
        [
            .. topic.Logs.ReadOnlyValues
                .Where(s => admissions.Contains(s.Log.Invitation) && s.Holdings.Head > 0)
                .OrderByDescending(s => s.Holdings.Head)
                .Select(s => new LastSlot(s.Log, s.Holdings.Head)),
        ]);

    private static PolicyAnswer Refusal(string reason) => Refusal("policy-refused", reason);

    private static PolicyAnswer Refusal(string code, string reason) => new([], code, reason);
}
