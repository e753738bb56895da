using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Deletion.Erasures;
using Gossip.Actors.Protocol.Replication;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>Checks which take-overs and revocations count when they conflict.</summary>
[Row("D6")]
public sealed class SuccessionTests
{
    private readonly PolicyWriter _owner;
    private readonly PolicyWriter _heir;
    private readonly PolicyWriter _member;
    private readonly PolicyWriter _guest;
    private readonly Entry _founding;
    private readonly Entry _invite;
    private readonly Entry _appoint;

    public SuccessionTests()
    {
        (_owner, _founding) = PolicyWriter.Found(new(1));
        (_heir, _member) = (_owner.Other(new(2)), _owner.Other(new(3)));
        _guest = _owner.Other(new(4));
        _invite = _owner.Say(Invitation(_member), _founding);
        _appoint = _owner.Say(Appointment(_heir, PolicyRole.Successor), _invite);
    }

    private Entry[] Start => [_founding, _invite, _appoint];

    [Fact]
    public void Entries_that_a_void_take_over_withdrew_are_delivered_again_as_late()
    {
        var first = _owner.Publish("1", null, At(_founding));
        var second = _owner.Publish("2", first, At(_founding));
        var members = _member.Publish("member", null, At(_invite));
        var takeOver = TakeOver(_heir, _appoint, _appoint, first);
        var expel = _heir.Say(Revocation(_invite), takeOver, At(_appoint));
        var rig = Rig([.. Start, first, second, members]);
        rig.Announce(takeOver, expel);
        Assert.Equal([first.Dot], rig.Delivered);
        rig.Restart();

        rig.Announce(_owner.Say(Revocation(_appoint), _appoint));

        Assert.Equal(_owner.Did, rig.Policy!.Owner);
        Assert.Equal([first.Dot, second.Dot, members.Dot], rig.Delivered.ToHashSet());
        Assert.Equal([second.Dot, members.Dot], rig.Late.ToHashSet());
        Assert.All(rig.Seen!.Revoked, end => Assert.Equal(At(_appoint), end.Log.Invitation));
        rig.Restart();
        rig.Announce(_owner.Publish("3", second, At(_founding)));
        Assert.Equal((4, 2), (rig.Delivered.Count, rig.Late.Count));
    }

    [Theory]
    [InlineData("answered")]
    [InlineData("pushed")]
    [InlineData("destroyed")]
    public void A_payload_that_a_revoked_successor_erased_returns_if_a_peer_has_it(string how)
    {
        var secret = _member.Publish("member", null, At(_invite));
        var signature = new SimulatedKeys(2).Sign(Erasure.StatementOf(secret.Id));
        var form = new Erasure(secret.Dot, secret.Id, _heir.Did, signature).ToForm();
        var erased = secret with { PayloadList = form };
        var rig = Rig([.. Start, TakeOver(_heir, _appoint, _appoint)], [erased]);
        rig.Tell(new Signal.Subscribed(new(1), _member.Did, _owner.Topic.Id, true));
        Assert.NotEqual(UInt128.Zero, Root());

        rig.Announce(_owner.Say(Revocation(_appoint), _appoint));
        Assert.Equal(UInt128.Zero, Root());
        Assert.True(Assert.Single(Assert.Single(Requests()).Wants).Entries.Contains(1));
        rig.Say(new GossipMessage.PullResponse(
            _owner.Topic.Id, PayloadRecovery.Request, [how == "answered" ? secret : erased], [],
            []));
        rig.Announce(how == "pushed" ? secret : erased);

        Assert.Equal(how == "destroyed", Assert.Single(rig.Entries).IsErased);
        Assert.Single(Requests());

        UInt128 Root() => rig.Told.OfType<Signal.ErasuresChanged>().Last().Root;
        IEnumerable<GossipMessage.PullRequest> Requests() => rig.Told.OfType<Signal.Send>()
            .Select(send => send.Message).OfType<GossipMessage.PullRequest>();
    }

    [Fact]
    public void A_log_that_retention_had_trimmed_continues_after_it_is_reopened()
    {
        var log = new List<Entry>();
        while (log.Count < 2 * Header.FullClockEvery + 10)
        {
            log.Add(_member.Publish("x", log.LastOrDefault(), At(_invite)));
        }

        var rig = Rig([.. Start, .. log[..^1]]);
        var floor = log[(int)Header.FullClockEvery - 1];
        rig.Tell(new Signal.Trim(_owner.Topic.Id, [floor.Dot]));
        var takeOver = TakeOver(_heir, _appoint, _appoint);
        rig.Announce(takeOver, _heir.Say(Revocation(_invite), takeOver, At(_appoint)));
        Assert.Empty(rig.Delivered);

        rig.Announce(_owner.Say(Revocation(_appoint), _appoint));
        rig.Announce(log[^1]);

        Assert.Equal(log.Skip(log.IndexOf(floor)).Select(e => e.Dot), rig.Delivered);
    }

    [Fact]
    public void An_entry_that_depends_on_a_void_one_is_delivered_where_that_never_arrived()
    {
        var takeOver = TakeOver(_heir, _appoint, _appoint);
        var invite = _heir.Say(Invitation(_guest), takeOver, At(_appoint));
        _member.After = [_guest.Publish("guest", null, At(invite))];
        var reply = _member.Publish("reply", null, At(_invite));
        var revoke = _owner.Say(Revocation(_appoint), _appoint);
        var witness = Rig([.. Start, takeOver, invite, .. _member.After, reply, revoke]);

        var rig = Rig([.. Start, revoke], [reply], [takeOver, invite]);

        Assert.Equal([reply.Dot], witness.Delivered);
        Assert.Equal([reply.Dot], rig.Delivered);
        Assert.Equal(witness.Root, rig.Root);
    }

    [Fact]
    public void What_a_successor_signed_before_its_cut_stays_but_the_owner_returns()
    {
        var takeOver = TakeOver(_heir, _appoint, _appoint);
        var terms = _heir.Say(
            new PolicyChange.NewTerms(new() { KeepBytes = 7 }), takeOver, At(_appoint));
        var invite = _heir.Say(Invitation(_guest), terms, At(_appoint));
        var expel = _heir.Say(Revocation(_invite), invite, At(_appoint));
        var revoke = _owner.Say(Revocation(_appoint, invite), _appoint);

        var rig = Rig([.. Start, takeOver, terms, invite, expel], [revoke]);

        Assert.Equal((_owner.Did, 0), (rig.Policy!.Owner, rig.Policy.Terms!.KeepBytes));
        Assert.Equal((true, true, false), (Reads(_guest), Reads(_member), Reads(_heir)));

        bool Reads(PolicyWriter who) => rig.Readers.Allow(who.Did);
    }

    [Fact]
    public void A_revoked_successor_may_not_erase()
    {
        var takeOver = TakeOver(_heir, _appoint, _appoint);
        Assert.True(PermissionsOf([.. Start, takeOver]).Owns(_heir.Did));

        var revoke = _owner.Say(Revocation(_appoint, takeOver), _appoint);
        Assert.False(PermissionsOf([.. Start, takeOver, revoke]).Owns(_heir.Did));
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    [InlineData(false, false, false)]
    public void A_revocation_past_a_delegates_cut_counts_only_if_neither_entry_is_marked(
        bool ownerMarks, bool delegateMarks, bool isVoid)
    {
        (_owner.Marks, _member.Marks) = (ownerMarks, delegateMarks);
        var seat = _owner.Say(Appointment(_member, PolicyRole.Delegate), _appoint);
        var invite = _member.Say(Invitation(_guest), null, At(seat));
        var guests = _guest.Publish("guest", null, At(invite));
        var expel = _member.Say(Revocation(invite), invite, At(seat));
        var revoke = _owner.Say(Revocation(seat, invite), seat);

        var rig = Rig([.. Start, seat, invite, guests], [expel], [revoke]);

        Assert.Equal(isVoid, rig.Readers.Allow(_guest.Did));
        Assert.Equal(isVoid, rig.Delivered.Contains(guests.Dot));
    }

    /// <summary>Acknowledgements of checkpoints give a successor slots before its cut.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_revoked_successor_revokes_nobody_by_forking_its_log(bool marks)
    {
        var members = _member.Publish("member", null, At(_invite));
        var acknowledgement = new PolicyChange.Revocation(_heir.Did, [], [Last(members)]);
        var first = _heir.Say(acknowledgement, null, At(_appoint));
        var second = _heir.Say(acknowledgement, first, At(_appoint));
        Entry[] before = [.. Start, members, first, second];
        var revoke = RevokeOnOwnersNode(_heir, before);
        _heir.Marks = marks;
        var takeOver = TakeOver(_heir, _appoint, _appoint);
        Entry[] fork = [takeOver, _heir.Say(Revocation(_invite), takeOver, At(_appoint))];

        Assert.All(InSeveralOrders([.. before, revoke, .. fork]), rig =>
        {
            Assert.Equal(_owner.Did, rig.Policy!.Owner);
            Assert.True(rig.Readers.Allow(_member.Did));
            Assert.Equal([members.Dot], rig.Delivered);
        });
    }

    [Theory]
    [InlineData("revokes", false)]
    [InlineData("invites", false)]
    [InlineData("rotates", false)]
    [InlineData("revokes", true)]
    public void A_revoked_delegate_changes_nothing_by_forking_its_log(string how, bool hadRotated)
    {
        var (stranger, expelled) = (_owner.Other(new(5)), _owner.Other(new(6)));
        var seat = _owner.Say(Appointment(_member, PolicyRole.Delegate), _appoint);
        var brief = _member.Say(Invitation(expelled), null, At(seat));
        var invite = _member.Say(Invitation(_guest), brief, At(seat));
        var expel = _member.Say(Revocation(brief), invite, At(seat));
        var guests = _guest.Publish("guest", null, At(invite));
        Entry[] before = [.. Start, seat, brief, invite, expel, guests];
        if (hadRotated)
        {
            before = [.. before, _member.Rotate(new(7), expel, At(seat), isPolicy: true)];
        }

        var revoke = RevokeOnOwnersNode(hadRotated ? _owner.Other(new(7)) : _member, before);
        var fork = how switch
        {
            "revokes" => _member.Say(Revocation(invite), brief, At(seat)),
            "invites" => _member.Say(Invitation(stranger), brief, At(seat)),
            _ => _member.Rotate(new(5), brief, At(seat), isPolicy: true),
        };

        Assert.All(InSeveralOrders([.. before, revoke, fork]), rig =>
        {
            Assert.Equal([guests.Dot], rig.Delivered);
            Assert.True(rig.Readers.Allow(_guest.Did));
            Assert.All([stranger, expelled], who => Assert.False(rig.Readers.Allow(who.Did)));
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_successor_that_has_not_taken_over_appoints_nobody(bool marks)
    {
        _heir.Marks = marks;
        var seat = _heir.Say(Appointment(_heir, PolicyRole.Delegate), null, At(_appoint));

        var rig = Rig([.. Start, seat], [_heir.Say(Invitation(_guest), null, At(seat))]);

        Assert.False(rig.Readers.Allow(_guest.Did));
        Assert.DoesNotContain(rig.Policy!.Members, member => member.Right == "delegate");
    }

    [Fact]
    public void Of_two_successors_that_revoke_each_other_the_first_appointed_wins()
    {
        var second = _owner.Say(Appointment(_guest, PolicyRole.Successor), _appoint);
        var heirs = TakeOver(_heir, _appoint, second);
        var guests = TakeOver(_guest, second, second);

        var rig = Rig(
            [.. Start, second, guests, _guest.Say(Revocation(_appoint), guests, At(second))],
            [heirs, _heir.Say(Revocation(second), heirs, At(_appoint))]);

        Assert.Equal(_heir.Did, rig.Policy!.Owner);
        Assert.False(rig.Readers.Allow(_guest.Did));
    }

    [Fact]
    public void A_log_that_only_a_void_take_over_listed_is_withdrawn()
    {
        var forged = _heir.Publish("as the owner", null, At(_founding));
        var rig = Rig([.. Start, TakeOver(_heir, _appoint, _appoint, forged)], [forged]);
        Assert.Equal([forged.Dot], rig.Delivered);

        rig.Announce(_owner.Say(Revocation(_appoint), _appoint));

        Assert.Empty(rig.Delivered);
    }

    [Fact]
    public void A_voided_successor_is_told_by_an_offer_and_refuses_writes()
    {
        var heir = new ReplicaRig(_owner.Topic, new(2));
        heir.Announce(Start);
        heir.Govern(new PolicyCommand.TakeOver());
        heir.Publish("accepted");
        var member = Rig([.. Start, .. heir.Written], [_owner.Say(Revocation(_appoint), _appoint)]);

        heir.Say(new GossipMessage.PolicyOffer(NoticeTo(_heir, member)));
        heir.Publish("refused");
        heir.Govern(new PolicyCommand.TakeOver());

        Assert.Equal(["write-refused", "policy-refused"], heir.Declined);
        Assert.Equal(_owner.Did, heir.Policy!.Owner);
        Assert.Contains("take-over is void", heir.Policy.Problem, StringComparison.Ordinal);
        Assert.Empty(heir.Delivered);
    }

    [Fact]
    public void A_replaced_owner_is_told_and_can_still_revoke_the_successor()
    {
        var owner = new ReplicaRig(_owner.Topic, new(1));
        owner.Announce(Start);
        var member = Rig([.. Start, TakeOver(_heir, _appoint, _appoint)]);
        owner.Say(new GossipMessage.PolicyOffer(NoticeTo(_owner, member)));
        owner.Publish("refused");
        owner.Govern(new PolicyCommand.Revoke(_member.Did));
        Assert.Equal(["write-refused", "policy-refused"], owner.Declined);
        owner.Written.Clear();

        owner.Govern(new PolicyCommand.Revoke(_heir.Did));
        owner.Govern(new PolicyCommand.Invite(_guest.Did, true, 0, ""));
        owner.Publish("accepted");
        member.Say(new GossipMessage.PolicyOffer(Carried(owner).Policy));
        member.Announce([.. owner.Written]);

        Assert.Equal(2, owner.Declined.Count);
        Assert.Equal(_owner.Did, member.Policy!.Owner);
        Assert.True(member.Readers.Allow(_guest.Did));
        Assert.Single(member.Delivered);
        Assert.Equal(owner.Root, member.Root);
    }

    [Fact]
    public void A_replaced_owner_passes_its_rights_on_when_it_rotates_its_key()
    {
        Entry[] policy = [.. Start, TakeOver(_heir, _appoint, _appoint)];
        var (old, next) = (new ReplicaRig(_owner.Topic, new(1)), new SimulatedKeys(5));
        old.Announce(policy);
        old.Rotate(next);
        old.Restart();
        var owner = new ReplicaRig(_owner.Topic, next);
        owner.Announce([.. policy, .. old.PolicyEntries]);

        owner.Govern(new PolicyCommand.Revoke(_heir.Did));
        owner.Publish("accepted");
        var member = Rig(policy);
        member.Say(new GossipMessage.PolicyOffer(Carried(owner).Policy));

        Assert.Empty(owner.Declined);
        Assert.Equal((next.Self, next.Self), (owner.Policy!.Owner, member.Policy!.Owner));
    }

    [Fact]
    public void A_replaced_owner_offers_the_revocations_that_the_successor_had_not_seen()
    {
        var takeOver = TakeOver(_heir, _appoint, _appoint);
        var owner = new ReplicaRig(_owner.Topic, new(1));
        owner.Announce([.. Start, _owner.Say(Revocation(_invite), _appoint), takeOver]);
        var rig = Rig([.. Start, takeOver]);

        rig.Say(new GossipMessage.PolicyOffer(Carried(owner).Policy));

        Assert.False(rig.Readers.Allow(_member.Did));
    }

    [Fact]
    public void A_voided_successor_is_told_under_a_key_that_the_members_never_saw()
    {
        var next = new SimulatedKeys(5);
        var rotation = _heir.Rotate(
            next, TakeOver(_heir, _appoint, _appoint), At(_appoint), isPolicy: true);
        var revoke = _owner.Say(Revocation(_appoint), _appoint);
        var rig = Rig([.. Start, revoke]);

        rig.Say(new GossipMessage.PolicyOffer([rotation]));

        Assert.Contains(revoke, NoticeTo(_owner.Other(next), rig));
        Assert.False(rig.Readers.Allow(next.Self));
    }

    [Fact]
    public void A_successor_is_told_that_a_rival_of_which_it_never_heard_has_revoked_it()
    {
        var second = _owner.Say(Appointment(_guest, PolicyRole.Successor), _appoint);
        var takeOver = TakeOver(_guest, second, second);
        var member = Rig(
            [.. Start, second, takeOver, _guest.Say(Revocation(_appoint), takeOver, At(second))]);
        var heir = new ReplicaRig(_owner.Topic, new(2));
        heir.Announce(Start);
        heir.Govern(new PolicyCommand.TakeOver());

        heir.Say(new GossipMessage.PolicyOffer(NoticeTo(_heir, member)));

        Assert.Equal((_guest.Did, false), (heir.Policy!.Owner, heir.Policy.MayWrite));
    }

    [Fact]
    public void A_take_over_does_not_wait_for_the_entries_that_it_keeps()
    {
        var kept = _owner.Publish("1", null, At(_founding));

        var rig = Rig([.. Start, TakeOver(_heir, _appoint, _appoint, kept)]);

        Assert.Equal(_heir.Did, rig.Policy!.Owner);
    }

    [Fact]
    public void A_conflict_between_unmarked_entries_stands_until_the_owner_revokes_again()
    {
        _owner.Marks = _heir.Marks = false;
        var owner = new ReplicaRig(_owner.Topic, new(1));
        owner.Announce([.. Start, _owner.Say(Revocation(_appoint), _appoint)]);
        owner.Announce(TakeOver(_heir, _appoint, _appoint));
        owner.Restart();
        Assert.False(owner.Policy!.MayWrite);

        owner.Govern(new PolicyCommand.Revoke(_heir.Did));

        Assert.Empty(owner.Declined);
        Assert.Equal((true, true), (owner.Policy.MayWrite, owner.Policy.MayGovern));
    }

    private static InvitationId At(Entry policy) => PolicyWriter.AdmissionOf(policy);

    private static PolicyChange.Invitation Invitation(PolicyWriter who) =>
        new(who.Did, true, 0, "");

    private static PolicyChange.Appointment Appointment(PolicyWriter who, PolicyRole role) =>
        new(who.Did, role);

    private static LastSlot Last(Entry entry) => new(entry.Header.Log, entry.Header.Seq);

    private static Signal.TopicCarried Carried(ReplicaRig rig) =>
        rig.Told.OfType<Signal.TopicCarried>().Last();

    private static ImmutableArray<Entry> NoticeTo(PolicyWriter who, ReplicaRig from) =>
        Carried(from).Notices![who.Did];

    private PolicyChange.Revocation Revocation(Entry grant, params Entry[] kept) =>
        new(_owner.Did, [At(grant)], [.. kept.Select(Last)]);

    private Entry TakeOver(PolicyWriter successor, Entry seat, params Entry[] kept) =>
        successor.Say(
            new PolicyChange.Revocation(
                _owner.Did, [InvitationId.None, At(_founding)], [.. kept.Select(Last)]),
            null, At(seat));

    private ReplicaRig Rig(params Entry[][] batches)
    {
        var rig = new ReplicaRig(_owner.Topic, new(0));
        Array.ForEach(batches, batch => Array.ForEach(batch, entry => rig.Announce(entry)));
        return rig;
    }

    private Entry RevokeOnOwnersNode(PolicyWriter who, Entry[] held)
    {
        var owner = new ReplicaRig(_owner.Topic, new(1));
        owner.Announce(held);
        owner.Written.Clear();
        owner.Govern(new PolicyCommand.Revoke(who.Did));
        return Assert.Single(owner.Written);
    }

    /// <summary>Repeats the entries, as anti-entropy does, and checks that roots agree.</summary>
    private List<ReplicaRig> InSeveralOrders(Entry[] entries)
    {
        var (rigs, random) = (new List<ReplicaRig>(), new Random(1));
        while (rigs.Count < 12)
        {
            rigs.Add(Rig(entries, entries, entries));
            rigs[^1].Restart();
            random.Shuffle(entries);
        }

        Assert.Single(rigs.Select(rig => rig.Root).Distinct());
        return rigs;
    }

    private Permissions PermissionsOf(Entry[] policy) => new TopicState(new()
    {
        Topic = _owner.Topic.Id,
        Name = _owner.Topic.Name,
        Policies = [.. policy],
        Logs =
        [
            .. policy.GroupBy(entry => entry.Header.Log)
                .Select(log => new LogRecord { Log = log.Key, Head = log.Count() }),
        ],
    }).Permissions;
}
