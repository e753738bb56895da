using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Simulation.Scenarios;
using Model = Gossip.Actors.Features.Entities.Testing.ModelNode<
    Gossip.Simulation.Scenarios.Note, Gossip.Simulation.Scenarios.Note,
    Gossip.Simulation.Scenarios.Notes>;

namespace Gossip.Tests.Entities;

/// <summary>What a checkpoint means, who may write one, and when events may go for it.</summary>
[Row("G16")]
[Slow]
public sealed class CheckpointTests : IDisposable
{
    private readonly Model _owner = new(0, _ => new Notebook());
    private readonly Model _member = new(1, _ => new Notebook());
    private readonly Model _late = new(2, _ => new Notebook());

    public void Dispose() => Array.ForEach([_owner, _member, _late], node => node.Dispose());

    [Fact]
    public void An_old_event_counts_after_the_checkpoint_and_removes_what_its_writer_saw()
    {
        Write(_owner, new("a"), time: 10);
        _member.Receive(_owner.Delivered);
        Write(_member, new("a", IsRemoved: true), time: 20);
        Write(_owner, new("b"), time: 30);
        _owner.Checkpoint(40);
        _owner.Receive(_member.Delivered);
        _member.Receive(_owner.Delivered);
        _late.Receive(_owner.Delivered.Skip(2));

        Assert.All([_owner, _member, _late], node => Assert.Equal(
            ("abA", "b"), (StateOf(node).Order, StateOf(node).Words.Elements.Single())));
    }

    [Fact]
    public void A_checkpoint_counts_when_it_is_whole_and_the_owners()
    {
        Write(_member, new("a"));
        _member.Checkpoint(5);
        _owner.Receive(_member.Delivered);
        Assert.Empty(_owner.Entities.Replica.Settled.Logs);

        Enumerable.Range(0, 150).ToList().ForEach(i => Write(_owner, new("b"), id: $"other-{i}"));
        _owner.Checkpoint(6);
        _member.Receive(_owner.Delivered.SkipLast(1));
        Assert.Empty(_member.Entities.Replica.Settled.Logs);
        _member.Receive(_owner.Delivered);
        Assert.Equal(151, _member.Entities.Index.Checkpoints.Current.Parts);
    }

    [Fact]
    public void Events_are_released_when_their_checkpoint_was_here_for_a_whole_period()
    {
        var checkpoints = _owner.Entities.Index.Checkpoints;
        Write(_owner, new("a"));
        _owner.Checkpoint(5);
        checkpoints.BeginPeriod(6, 0);
        Assert.Equal(0, checkpoints.Released.CountEntries());
        checkpoints.BeginPeriod(7, 0);
        Assert.Equal(1, checkpoints.Released.CountEntries());

        // New nodes could not get it any more, so it must be written again.
        _owner.Entities.Erase(_owner.Delivered[^1]);
        Assert.Equal(0, checkpoints.Released.CountEntries());
        _owner.Checkpoint(8);
        Assert.Equal(("a", false), (StateOf(_owner).Order, checkpoints.IsErased));
    }

    [Fact]
    public void Nothing_is_released_for_a_checkpoint_that_the_events_contradict()
    {
        using Model impure = new(0, _ => new EntityLawTests.Impure());
        Write(impure, new("a"));
        impure.Checkpoint(5);
        _member.Receive(impure.Delivered);
        var checkpoints = _member.Entities.Index.Checkpoints;
        Array.ForEach([6, 7], now => checkpoints.BeginPeriod(now, 0));
        Assert.Equal(("17", 0), (checkpoints.Disputed?.Entity, checkpoints.Released.Logs.Count));
    }

    [Theory]
    [InlineData("""[["of the future",{}]]""")]
    [InlineData("""[["note",{}]]""")]
    public void No_checkpoint_makes_the_loss_of_an_event_final(string events)
    {
        Write(_owner, new("a"), id: "16");
        _owner.Publish(
            new(System.Text.Encoding.UTF8.GetBytes(events), [new("entity", "Notebook/17")]), 1);
        Assert.Matches("'17'", Assert.Throws<GossipException>(() => _owner.Checkpoint(5)).Message);
        Assert.Equal(2, _owner.Delivered.Count);
    }

    [Fact]
    public void A_log_that_begins_at_a_floor_needs_a_checkpoint_that_reaches_it()
    {
        var none = _late.Entities.Replica.Settled;
        var choice = new CheckpointChoice(
            [], none.Add(7, Header.FullClockEvery), CheckpointStanding.Unknown,
            SegmentLength.Standard);
        Assert.True(choice.IsIncomplete(Checkpoint.None with { Frontier = none.Add(7, 1022) }));
        Assert.False(choice.IsIncomplete(Checkpoint.None with { Frontier = none.Add(7, 1023) }));
    }

    [Fact]
    public void A_skipped_slot_alone_comes_after_the_checkpoint_and_is_not_released()
    {
        Write(_member, new("a"));
        Write(_member, new("b"));
        _owner.Receive(_member.Delivered.Skip(1));
        Write(_owner, new("c"));
        _owner.Checkpoint(5);
        Assert.Equal("bc", StateOf(_owner).Order);
        Assert.Equal(0, _owner.Entities.Replica.Settled.HeadOf(EventId.LogOf(_member.Log)));

        _member.Receive(_owner.Delivered);
        _owner.Receive(_member.Delivered);
        Assert.All([_owner, _member], node => Assert.Equal("bcA", StateOf(node).Order));
    }

    [Fact]
    public void An_older_state_is_upgraded_and_a_newer_one_refused()
    {
        using Model newerOwner = new(0, _ => new Second()), newerMember = new(1, _ => new Second());
        foreach (var (owner, member) in new[] { (_owner, newerMember), (newerOwner, _member) })
        {
            Write(owner, new("a"));
            owner.Checkpoint(5);
            member.Receive(owner.Delivered);
        }

        Assert.Equal("from 1", StateOf(newerMember).Order);
        Assert.Equal("entity-newer", Assert.Throws<GossipException>(() => StateOf(_member)).Code);
    }

    [Fact]
    public void A_deleted_entity_is_forgotten_when_it_is_old_and_not_begun_anew_by_a_late_change()
    {
        using Model owner = new(0, _ => new Deletable()), away = new(1, _ => new Deletable());
        owner.Entities.Replica.ForgetDeleted = TimeSpan.FromMilliseconds(100);
        Write(owner, new("a"));
        Write(owner, new("a"), id: "kept");
        away.Receive(owner.Delivered);
        Write(owner, new("x"), time: 10);
        owner.Checkpoint(109);
        Assert.Equal("ax", StateOf(owner).Order);
        owner.Checkpoint(110);
        Assert.Equal("", StateOf(owner).Order);

        Array.ForEach(["17", "kept", "new"], id => Write(away, new("b"), id: id));
        owner.Receive(away.Delivered);
        for (var time = 200; time <= 202; owner.Checkpoint(time++))
        {
            away.Receive(owner.Delivered);
            Assert.All([owner, away], node => Assert.Equal(
                ("entity-incomplete", "ab", "b"),
                (Assert.Throws<GossipException>(() => StateOf(node)).Code,
                    node.Entities.FoldOf("kept").State.Order,
                    node.Entities.FoldOf("new").State.Order)));
        }
    }

    [Fact]
    public void Neither_an_erased_past_nor_a_made_up_one_is_taken_for_a_forgotten_one()
    {
        var entities = _owner.Entities;
        entities.Replica.ForgetDeleted = TimeSpan.FromDays(1);
        Write(_owner, new("a"));
        var (held, past) = (entities.Held, entities.FoldOf("17").Copy());
        Write(_owner, new("b"));
        entities.Erase(_owner.Delivered[0]);
        entities.Replica.WriteCheckpoint(held, 5, int.MaxValue).SelectMany(page => page).ToList()
            .ForEach(part => _owner.Publish(part, 5));
        Assert.Equal("b", StateOf(_owner).Order);

        Write(_owner, new("c"), id: "new");
        _owner.Publish(entities.Replica.Write(new("new", ""), past, [new("d")]), 6);
        Assert.Equal("cd", entities.FoldOf("new").State.Order);
    }

    private static Notes StateOf(Model node) => node.Entities.FoldOf("17").State;

    private static void Write(Model node, Note note, long time = 1, string id = "17") =>
        node.Publish(node.Entities.Decide(new EntityCommand(id, note))!, time);

    private sealed class Deletable : Notebook
    {
        protected internal override bool IsDeleted(Notes state) => state.Order.EndsWith('x');
    }

    private sealed class Second : Notebook
    {
        protected internal override int StateVersion => 2;

        protected internal override Notes Upgrade(int version, JsonElement state) =>
            base.Upgrade(version, state) with { Order = $"from {version}" };
    }
}
