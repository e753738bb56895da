using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>Who may name the member that writes checkpoints.</summary>
public sealed class CheckpointerTests
{
    [Fact]
    public void A_delegate_names_none_by_command_or_by_an_entry_that_it_signs()
    {
        var (ann, bob) = (new SimulatedKeys(2), new SimulatedKeys(3));
        var (owner, founding) = PolicyWriter.Found(new(1));
        var seat = owner.Say(new PolicyChange.Appointment(ann.Self, PolicyRole.Delegate), founding);
        var anns = new ReplicaRig(owner.Topic, ann);
        anns.Announce(founding, seat);
        anns.Govern(new PolicyCommand.Invite(bob.Self, true, 0, "") { Checkpoints = true });
        Assert.Equal(["policy-refused"], anns.Declined);

        var invitation = new PolicyChange.Invitation(bob.Self, true, 0, "") { Checkpoints = true };
        var bobs = new ReplicaRig(owner.Topic, bob);
        bobs.Announce(founding, seat);
        bobs.Announce(owner.Other(ann).Say(invitation, null, PolicyWriter.AdmissionOf(seat)));
        Assert.Equal((true, false), (bobs.Policy!.MayWrite, bobs.Policy.IsCheckpointer));
        bobs.Announce(owner.Say(invitation, seat));
        Assert.True(bobs.Policy.IsCheckpointer);
    }

    [Theory]
    [InlineData(2, 3)]
    [InlineData(3, 2)]
    public void An_owner_that_named_itself_can_name_another(int own, int other)
    {
        var (keys, member) = (new SimulatedKeys(own), new SimulatedKeys(other));
        var (owner, founding) = PolicyWriter.Found(keys);
        var owners = new ReplicaRig(owner.Topic, keys);
        owners.Announce(founding);
        owners.Govern(new PolicyCommand.Invite(keys.Self, true, 0, "") { Checkpoints = true });
        Assert.True(owners.Policy!.IsCheckpointer);

        owners.Govern(new PolicyCommand.Invite(member.Self, true, 0, "") { Checkpoints = true });
        Assert.Empty(owners.Declined);
        Assert.False(owners.Policy.IsCheckpointer);
    }

    [Fact]
    public void A_successor_acknowledges_without_the_right_to_write_and_changes_no_right()
    {
        var (keys, heir) = (new SimulatedKeys(1), new SimulatedKeys(2));
        var (owner, founding) = PolicyWriter.Found(keys);
        var seat = owner.Say(
            new PolicyChange.Appointment(heir.Self, PolicyRole.Successor), founding);
        var log = new LogId(keys.Self, 7, InvitationId.OfOwner(owner.Topic.Id));
        var heirs = new ReplicaRig(owner.Topic, heir);
        heirs.Announce(founding, seat);
        heirs.Govern(new PolicyCommand.Acknowledge([new(log, 9)]));
        heirs.Restart();

        var policy = heirs.Policy!;
        Assert.Equal([new(heir.Self, log, 9)], policy.Acknowledgements.Given.ToArray());
        Assert.Equal(new[] { keys.Self, heir.Self }.Order(), policy.Acknowledgements.Required);
        Assert.Equal(
            (keys.Self, "successor", false),
            (policy.Owner, policy.Members.Single().Right, policy.MayWrite));
        Assert.Empty(heirs.Delivered);
    }
}
