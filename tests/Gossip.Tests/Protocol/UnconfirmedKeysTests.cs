using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>Checks what an offer of policy gains a key that a node did not know.</summary>
[Row("D6")]
public sealed class UnconfirmedKeysTests
{
    private readonly SimulatedKeys _known = new(2);
    private readonly SimulatedKeys _new = new(3);
    private readonly PolicyWriter _owner;
    private readonly Entry _inviteKnown;
    private readonly Entry _inviteNew;
    private readonly ReplicaRig _rig;

    public UnconfirmedKeysTests()
    {
        (_owner, var founding) = PolicyWriter.Found(new(1));
        var inviteSelf = Invite(new(0), founding);
        _inviteKnown = Invite(_known, inviteSelf);
        _inviteNew = Invite(_new, _inviteKnown);
        _rig = new(_owner.Topic, new(0));
        _rig.Announce(founding, inviteSelf, _inviteKnown);
    }

    [Fact]
    public void Keys_that_an_unknown_peer_names_get_the_policy_but_not_the_topic()
    {
        var accomplice = new SimulatedKeys(4);
        var next = new SimulatedKeys(5);
        Offer(_new, _inviteNew, Invite(accomplice, _inviteNew));
        Offer(_new, _owner.Other(_new).Rotate(next, null, PolicyWriter.AdmissionOf(_inviteNew)));
        _rig.Restart();

        Assert.All([_new, accomplice, next], key => Assert.False(_rig.Readers.Allow(key.Self)));
        Assert.True(_rig.Readers.Allow(_known.Self));
        Assert.Equal(2, _rig.Policy!.Members.Count(member => member.IsUnconfirmed));
        Assert.Contains(
            _inviteKnown, _rig.Told.OfType<Signal.TopicCarried>().Last().Notices![next.Self]);
    }

    [Fact]
    public void A_key_is_unconfirmed_also_if_the_offer_that_admits_it_does_not_name_it()
    {
        var withheld = _owner.Say(new PolicyChange.NewTerms(new()), _inviteKnown);
        Offer(_new, Invite(_new, withheld));
        _rig.Tell(new Signal.FoundEqual(_owner.Topic.Id, [.. _rig.Rows]));

        Offer(_new, withheld);

        Assert.False(_rig.Readers.Allow(_new.Self));
        Assert.Single(_rig.Policy!.Members, member => member.IsUnconfirmed);
    }

    [Fact]
    public void An_unconfirmed_successor_cannot_make_a_node_join_again_to_admit_a_second_key()
    {
        var (heir, second) = (_owner.Other(_new), new SimulatedKeys(4).Self);
        var appoint = _owner.Say(
            new PolicyChange.Appointment(_new.Self, PolicyRole.Successor), _inviteKnown);
        var seat = PolicyWriter.AdmissionOf(appoint);
        var own = _rig.PolicyEntries.Single(entry => entry.Header.Seq == 2);
        var takeOver = heir.Say(
            new PolicyChange.Revocation(
                _owner.Did, [InvitationId.None, PolicyWriter.AdmissionOf(own)],
                [new(appoint.Header.Log, appoint.Header.Seq)]),
            null, seat);
        Offer(_new, appoint, takeOver);

        Offer(_new, heir.Say(new PolicyChange.Invitation(second, true, 0, ""), takeOver, seat));

        Assert.Contains(_rig.Policy!.Members, member => member.Did.Equals(second));
        Assert.False(_rig.Readers.Allow(second));
    }

    [Fact]
    public void Entries_that_the_policy_refuses_add_no_keys_to_the_store()
    {
        Offer(_new, _inviteNew);

        Offer(_new, _owner.Other(_new).Say(
            new PolicyChange.Invitation(new SimulatedKeys(4).Self, true, 0, ""), null,
            PolicyWriter.AdmissionOf(_inviteNew)));

        Assert.Equal(_new.Self, Assert.Single(_rig.Stored.Unconfirmed));
    }

    [Fact]
    public void An_offer_from_the_next_key_of_a_known_member_needs_no_confirmation()
    {
        var next = new SimulatedKeys(5);
        var invitation = PolicyWriter.AdmissionOf(_inviteKnown);

        Offer(next, _inviteNew, _owner.Other(_known).Rotate(next, null, invitation));

        Assert.All([_new, next], key => Assert.True(_rig.Readers.Allow(key.Self)));
    }

    [Fact]
    public void Only_a_round_that_compared_the_offered_policy_confirms_it()
    {
        var earlier = _rig.Rows.ToArray();
        Offer(_new, _inviteNew);

        _rig.Tell(new Signal.FoundEqual(_owner.Topic.Id, earlier));
        Assert.False(_rig.Readers.Allow(_new.Self));
        _rig.Tell(new Signal.FoundEqual(_owner.Topic.Id, [.. _rig.Rows]));
        Assert.True(_rig.Readers.Allow(_new.Self));
    }

    [Fact]
    public void An_operator_confirms_a_member_and_nobody_else()
    {
        Offer(_new, _inviteNew);

        _rig.Govern(new PolicyCommand.Confirm(new SimulatedKeys(4).Self));
        _rig.Govern(new PolicyCommand.Confirm(_new.Self));
        _rig.Restart();

        Assert.Equal(["member-unknown"], _rig.Declined);
        Assert.True(_rig.Readers.Allow(_new.Self));
    }

    private Entry Invite(SimulatedKeys who, Entry prev) =>
        _owner.Say(new PolicyChange.Invitation(who.Self, true, 0, ""), prev);

    private void Offer(SimulatedKeys from, params Entry[] entries) => _rig.Tell(
        new Signal.Received(new(2), from.Self, new GossipMessage.PolicyOffer([.. entries]), 1));
}
