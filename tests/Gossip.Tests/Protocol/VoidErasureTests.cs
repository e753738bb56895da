using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Deletion.Erasures;
using Gossip.Actors.Protocol.Wire;
using Gossip.Actors.Storage;
using Gossip.Simulation;

namespace Gossip.Tests.Protocol;

/// <summary>Checks what becomes of a successor's erasures when it is revoked.</summary>
[Row("D6")]
public sealed class VoidErasureTests
{
    private const int Owner = 1;
    private const int Heir = 2;
    private const int Member = 3;

    private readonly PolicyWriter _owner;
    private readonly PolicyWriter _heir;
    private readonly PolicyWriter _member;
    private readonly Entry[] _policy;
    private readonly Entry _revocation;
    private readonly InvitationId _invitation;

    public VoidErasureTests()
    {
        (_owner, var founding) = PolicyWriter.Found(new(Owner));
        (_heir, _member) = (_owner.Other(new(Heir)), _owner.Other(new(Member)));
        var invite = _owner.Say(new PolicyChange.Invitation(_member.Did, true, 0, ""), founding);
        var appoint = _owner.Say(
            new PolicyChange.Appointment(_heir.Did, PolicyRole.Successor), invite);
        var seat = PolicyWriter.AdmissionOf(appoint);
        var takeOver = _heir.Say(
            new PolicyChange.Revocation(
                _owner.Did,
                [InvitationId.None, PolicyWriter.AdmissionOf(founding)],
                [new(appoint.Header.Log, appoint.Header.Seq)]),
            null, seat);
        _policy = [founding, invite, appoint, takeOver];
        _revocation = _owner.Say(new PolicyChange.Revocation(_heir.Did, [seat], []), appoint);
        _invitation = PolicyWriter.AdmissionOf(invite);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(WireLimits.TombstonesMax + 1)]
    public void The_erasures_that_the_revoking_node_holds_stay_in_force(int count)
    {
        var log = Log(count + 1);
        var owner = Rig(Owner, [.. log[..count].Select(entry => ErasedBy(Heir, entry))]);
        var before = RootOf(owner);

        owner.Govern(new PolicyCommand.Revoke(_heir.Did));
        owner.Restart();
        Assert.Equal(before, RootOf(owner));

        // The last erasure lies past the cut. A lagging peer then offers all payloads.
        owner.Announce(ErasedBy(Heir, log[^1]));
        owner.Announce(log);

        Assert.Equal(_owner.Did, owner.Policy!.Owner);
        Assert.Equal([log[^1].Id], owner.Entries.Where(e => !e.IsErased).Select(e => e.Id));
        Assert.Equal([log[^1].Id], owner.Restored);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_takes_the_erasures_that_the_owner_kept(bool isRestoredMeanwhile)
    {
        var secret = Log(1)[0];
        var (owner, member) = (Rig(Owner, ErasedBy(Heir, secret)), Rig(0, ErasedBy(Heir, secret)));
        owner.Govern(new PolicyCommand.Revoke(_heir.Did));
        member.Say(new GossipMessage.PolicyOffer([.. owner.PolicyEntries]));
        if (isRestoredMeanwhile)
        {
            member.Announce(secret);
        }

        var (topic, round) = (_owner.Topic.Id, new RoundId(1, true));
        member.Tell(new Signal.DigestsReceived(new(1), topic, round, [])
        {
            Erasures = RootOf(owner),
        });
        for (var step = 0; step < 2; step++)
        {
            owner.Say(Sent<GossipMessage.ErasureRequest>(member).Last());
            member.Say(Sent<GossipMessage.ErasureResponse>(owner).Last());
        }

        member.Announce(secret);

        Assert.True(Assert.Single(member.Entries).IsErased);
        Assert.Equal(RootOf(owner), RootOf(member));
        Assert.Equal(isRestoredMeanwhile ? 1 : 0, member.Restored.Count);
        var kept = await ErasureReader.ReadAsync(
            member.Store, topic, secret.Dot, CancellationToken.None);
        Assert.Equal(_owner.Did, Assert.Single(kept).By);
    }

    [Theory]
    [InlineData(Owner)]
    [InlineData(Member)]
    public async Task A_successor_does_not_replace_an_erasure_that_cannot_become_void(int first)
    {
        var secret = Log(1)[0];
        var final = ErasedBy(first, secret);
        var rig = Rig(0, final);

        // The lower form would replace the other, so the successor changes to a key that has one.
        var lower = Enumerable.Range(10, 1000).First(
            key => Erasure.IsLower(Erasure.Of(ErasedBy(key, secret))!, Erasure.Of(final)!));
        var heir = Rig(Heir);
        heir.Rotate(new(lower));
        rig.Announce([.. heir.Written]);
        var next = Rig(lower, [.. heir.Written, secret]);
        next.Govern(new PolicyCommand.TakeOver());
        next.Erase(secret);
        rig.Announce([.. next.Written]);

        Assert.Empty(next.Declined);
        Assert.Contains(rig.Entries, entry => entry.Header.Erases);
        var kept = await ErasureReader.ReadAsync(
            rig.Store, _owner.Topic.Id, secret.Dot, CancellationToken.None);
        Assert.Equal(Erasure.Of(final), Assert.Single(kept));
    }

    [Fact]
    public void A_request_for_payloads_is_repeated_until_it_is_answered()
    {
        var secret = Log(1)[0];
        var rig = Rig(0, ErasedBy(Heir, secret), _revocation);
        var check = RepeatedRequests.TimeoutsPerCheck * rig.Options.Times.PullTimeout;
        Assert.Single(Sent<GossipMessage.PullRequest>(rig));

        rig.Pass(check);
        rig.Pass(check);
        Assert.Equal(2, Sent<GossipMessage.PullRequest>(rig).Count());
        rig.Say(new GossipMessage.PullResponse(
            _owner.Topic.Id, PayloadRecovery.Request, [secret], [], []));
        rig.Pass(check);
        rig.Pass(check);

        Assert.False(Assert.Single(rig.Entries).IsErased);
        Assert.Equal(2, Sent<GossipMessage.PullRequest>(rig).Count());
    }

    [Fact]
    public void A_copy_with_a_wrong_signature_is_neither_restored_nor_passed_on()
    {
        var secret = Log(1)[0];
        var rig = Rig(0, ErasedBy(Heir, secret), _revocation);
        var signed = secret.SignedHeader;

        rig.Announce(new Entry(
            new(signed.Header, signed.Id, signed.HeaderBytes, new SimulatedKeys(9).Sign(signed.Id)),
            secret.PayloadList));

        Assert.True(Assert.Single(rig.Entries).IsErased);
        Assert.Empty(rig.Restored);
    }

    private static Entry ErasedBy(int key, Entry entry)
    {
        var keys = new SimulatedKeys(key);
        var signature = keys.Sign(Erasure.StatementOf(entry.Id));
        return entry with
        {
            PayloadList = new Erasure(entry.Dot, entry.Id, keys.Self, signature).ToForm(),
        };
    }

    private static UInt128 RootOf(ReplicaRig rig) =>
        rig.Told.OfType<Signal.ErasuresChanged>().Last().Root;

    private static IEnumerable<T> Sent<T>(ReplicaRig rig) =>
        rig.Told.OfType<Signal.Send>().Select(send => send.Message).OfType<T>();

    private Entry[] Log(int count)
    {
        var log = new List<Entry>();
        while (log.Count < count)
        {
            log.Add(_member.Publish("secret", log.LastOrDefault(), _invitation));
        }

        return [.. log];
    }

    private ReplicaRig Rig(int key, params Entry[] entries)
    {
        var rig = new ReplicaRig(_owner.Topic, new(key));
        Array.ForEach([.. _policy, .. entries], entry => rig.Announce(entry));
        rig.Tell(new Signal.Subscribed(new(1), _member.Did, _owner.Topic.Id, true));
        return rig;
    }
}
