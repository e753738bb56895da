using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Protocol;

namespace Gossip.Tests.Entities;

/// <summary>No change of checkpointer, fork or revocation loses events that were deleted.</summary>
[Row("G16")]
[Slow]
public sealed class CheckpointSafetyTests : IDisposable
{
    private static readonly long Floor = CheckpointRig.Floor;

    private readonly CheckpointRig _owner = new(0);
    private readonly CheckpointRig _first = new(1);
    private readonly CheckpointRig _second = new(2);
    private readonly CheckpointRig _member = new(3);
    private readonly CheckpointRig _other = new(4);

    public void Dispose() =>
        Array.ForEach([_owner, _first, _second, _member, _other], node => node.Dispose());

    [Fact]
    public void Events_are_released_only_when_the_owner_and_each_successor_hold_the_checkpoint()
    {
        _first.Write("a");
        _first.Node.Checkpoint(5);
        _member.Node.Receive(_first.Node.Delivered);
        _member.Required = [_owner.Node.Log.Author, _other.Node.Log.Author];
        Assert.Equal(0, _member.Settle());

        _member.Acknowledge(by: 0, _first.Node.Delivered[^1]);
        _member.Acknowledge(by: 4, _first.Node.Delivered[^2]);
        Assert.Equal(0, _member.Settle());

        _member.Acknowledge(by: 4, _first.Node.Delivered[^1]);
        Assert.Equal(1, _member.Settle());
    }

    [Fact]
    public void Only_events_that_every_acknowledged_checkpoint_contains_are_released()
    {
        _first.Write("a");
        _second.Node.Receive(_first.Node.Delivered);
        _first.Write("b");
        _second.Write("c", filler: 5);
        Array.ForEach([_first, _second], node =>
        {
            node.Node.Checkpoint(node.Node.Delivered.Count);
            _member.Acknowledge(by: 0, node.Node.Delivered[^1]);
        });

        _member.Node.Receive(_second.Node.Delivered);
        Assert.Equal(0, _member.Settle());
        _member.Node.Receive(_first.Node.Delivered);
        Assert.Equal(1, _member.Settle());
    }

    [Fact]
    public void A_checkpoint_that_lacks_released_events_is_not_adopted_and_the_next_has_both()
    {
        _first.Write("a", filler: Floor);
        _first.Node.Checkpoint(5);
        _member.Node.Receive(_first.Node.Delivered);
        _member.Acknowledge(by: 0, _first.Node.Delivered[^1]);
        Assert.Equal(Floor + 1, _member.Settle());

        _second.Write("b", filler: Floor + 9);
        _second.Node.Checkpoint(6);
        _member.Node.Receive(_second.Node.Delivered);
        Assert.Equal((5, "aB"), (_member.Checkpoints.Current.Id, _member.Order));

        // The new checkpointer gets only what retention has left.
        _second.Node.Receive(_first.Node.Delivered.Where(entry => entry.Header.Seq >= Floor));
        var due = _second.Sweep(TimeSpan.FromDays(7)).Due!;
        _second.Node.Entities.Replica.WriteCheckpoint(due, 7, int.MaxValue)
            .SelectMany(page => page).ToList().ForEach(part => _second.Node.Publish(part, 7));
        Array.ForEach([_first, _member], node => node.Node.Receive(_second.Node.Delivered));
        Assert.All([_first, _second, _member], node => Assert.Equal(
            (7, "aB"), (node.Checkpoints.Current.Id, node.Order)));
        Assert.Null(_second.Sweep(TimeSpan.FromDays(7)).Due);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(-2)]
    public async Task An_acknowledged_checkpoint_outlasts_a_fork_and_the_owner_publishes_it_again(
        int forkAfterFloor)
    {
        var stored = CheckpointAndTrim(_first);
        foreach (var node in new[] { _owner, _member, _other })
        {
            node.Acknowledge(by: 0, stored[^1]);
            node.Forks = [ForkOf(stored, Floor + forkAfterFloor)];
            await node.RebuildAsync(node == _other ? stored[..^2] : stored);
        }

        Assert.Equal(("a", false), (_member.Order, _member.Checkpoints.IsIncomplete));
        Assert.Equal((0, ""), (_member.Settle(), _other.Order));

        Assert.Equal((1, 0), (await _owner.KeepAsync(), await _owner.KeepAsync()));
        foreach (var node in new[] { _member, _other })
        {
            node.Node.Receive(_owner.Node.Delivered);
            Assert.Equal(("a", 5), (node.Order, node.Checkpoints.Current.Id));
        }
    }

    [Fact]
    public async Task The_owners_checkpoint_outlasts_the_fork_of_an_owner_that_was_rolled_back()
    {
        var stored = CheckpointAndTrim(_owner);
        _member.Forks = [ForkOf(stored, Floor + 2)];
        await _member.RebuildAsync(stored);
        Assert.Equal(("a", false), (_member.Order, _member.Checkpoints.IsIncomplete));
    }

    [Fact]
    public async Task A_withdrawn_checkpoint_is_not_used_where_the_events_remain()
    {
        var stored = CheckpointAndTrim(_first);
        _member.Revoked = [new(_first.Node.Log, Floor + 2)];
        await _member.RebuildAsync(_first.Node.Delivered);
        Assert.Equal(
            (stored[^2].Header.Seq, "a", 0, false),
            (Floor + 2, _member.Order, _member.Checkpoints.Current.Id,
                _member.Checkpoints.IsIncomplete));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(-2)]
    public async Task A_void_checkpoint_is_kept_and_offered_until_the_owner_accepts_it(
        int cutAfterFloor)
    {
        var (stored, cut) = (CheckpointAndTrim(_first), Floor + cutAfterFloor);
        foreach (var node in new[] { _owner, _member })
        {
            node.Revoked = [new(_first.Node.Log, cut)];
            node.HeldFrom = new(_first.Node.Log, Math.Min(Floor, cut));
            await node.RebuildAsync(node == _owner ? stored[..^2] : stored);
        }

        Assert.Equal((true, 0), (_member.Checkpoints.IsIncomplete, _member.Settle()));
        Assert.Equal(0, await _owner.AcceptAsync());
        Assert.Equal([CheckpointState.Withdrawn], await StatesAsync(_member));
        int[] offers =
        [
            await _member.KeepAsync(), await _member.KeepAsync(), await _member.KeepAsync(),
            await _member.KeepAsync(),
        ];
        Assert.Equal([0, 0, 1, 0], offers);

        // An offer counts nowhere, and a different one makes the owner choose.
        _other.Write("x");
        _other.Node.Checkpoint(9);
        _owner.Node.Receive([.. _member.Node.Delivered, .. _other.Node.Delivered]);
        Assert.Equal((0, 0), (await _owner.KeepAsync(), _owner.Checkpoints.Current.Id));
        var refusal = await Assert.ThrowsAsync<GossipException>(() => _owner.AcceptAsync());
        Assert.Contains($"{_member.Node.Log.Author}", refusal.Message, StringComparison.Ordinal);

        Assert.Equal(1, await _owner.AcceptAsync(from: _member.Node.Log.Author));
        _member.Node.Receive(_owner.Node.Delivered);
        Assert.All([_owner, _member], node => Assert.Equal(
            ("aX", false), (node.Order, node.Checkpoints.IsIncomplete)));
        Assert.DoesNotContain(CheckpointState.Withdrawn, await StatesAsync(_member));
    }

    [Fact]
    public async Task A_members_offer_for_another_class_is_not_accepted_along_with_a_checkpoint()
    {
        var stored = CheckpointAndTrim(_first);
        _owner.Revoked = [new(_first.Node.Log, Floor + 2)];
        await _owner.RebuildAsync(stored);
        _other.Node.Publish(CheckpointPayload.Write("Account", Checkpoint.None with { Id = 9 }), 1);
        _owner.Node.Receive(_other.Node.Delivered);

        var refusal = await Assert.ThrowsAsync<GossipException>(() => _owner.AcceptAsync());
        Assert.Contains($"{_other.Node.Log.Author}", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(1, await _owner.AcceptAsync(from: _first.Node.Log.Author));
    }

    [Fact]
    public async Task The_owner_can_start_a_class_without_a_checkpoint_from_what_is_left()
    {
        _owner.HeldFrom = new(_first.Node.Log, Floor);
        await _owner.RebuildAsync(CheckpointAndTrim(_first)[..^2]);
        Assert.True(_owner.Checkpoints.IsIncomplete);

        await _owner.SkipMissingAsync();
        Assert.Equal((false, ""), (_owner.Checkpoints.IsIncomplete, _owner.Order));
    }

    [Fact]
    public async Task Skipping_missing_entries_keeps_the_states_of_the_checkpoint()
    {
        _first.Write("a");
        _first.Node.Checkpoint(5);
        _member.Write("lost", filler: Floor);
        _member.Write("b");
        _owner.HeldFrom = new(_member.Node.Log, Floor);
        var left = _member.Node.Delivered.Where(entry => entry.Header.Seq >= Floor);
        await _owner.RebuildAsync([.. _first.Node.Delivered, .. left]);
        Assert.True(_owner.Checkpoints.IsIncomplete);

        await _owner.SkipMissingAsync();
        _member.Node.Receive(_owner.Node.Delivered);
        Assert.All([_owner, _member], node => Assert.Equal(
            (false, "aB"), (node.Checkpoints.IsIncomplete, node.Order)));
    }

    /// <summary>Returns what is left of a log after its checkpoint let retention trim it.</summary>
    private static Entry[] CheckpointAndTrim(CheckpointRig writer)
    {
        writer.Write("a", filler: Floor);
        writer.Node.Checkpoint(5);
        return [.. writer.Node.Delivered.Where(entry => entry.Header.Seq >= Floor)];
    }

    private static LogClosure ForkOf(Entry[] stored, long slot) =>
        new(slot, new(stored[0].SignedHeader, stored[1].SignedHeader));

    private static async Task<CheckpointState[]> StatesAsync(CheckpointRig node) =>
        [.. (await node.Catalog.StatusAsync(await node.ViewAsync(), default)).Select(c => c.State)];
}
