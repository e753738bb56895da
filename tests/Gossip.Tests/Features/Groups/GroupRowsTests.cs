using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>A group with many logs stores only those that have changed.</summary>
[Row("G23")]
[Slow]
public sealed class GroupRowsTests
{
    private static readonly GroupState Aged = GroupState.None.Create(
        new(1, 1, MessageFrontier.Of(Enumerable.Range(0, 3000).Select(log => Range(log, 5)))));

    [Fact]
    public void Every_write_is_read_back_and_most_are_small()
    {
        var (rows, state) = (new GroupRows(), Aged);
        var complete = rows.Encode(state).Row;
        byte[]? changes = null;
        var sizes = new List<int>();
        for (var step = 0; step < 300; step++)
        {
            state = step == 250
                ? state.Reopen(1, MessageFrontier.Of(Range(0, 9)), MessageFrontier.Empty)
                : state with { Progress = state.Progress.Add(Range(step, 9)) };
            var (row, isChanges, _) = rows.Encode(state);
            (complete, changes) = isChanges ? (complete, row) : (row, changes);
            sizes.Add(row.Length);

            Assert.True(state == GroupRows.Decode(complete, changes, out var isDamaged));
            Assert.False(isDamaged);
        }

        Assert.InRange(sizes[2], 1, 300);
        Assert.Equal(2, sizes.Count(size => size > 10_000));
    }

    [Fact]
    [Row("G58")]
    public void A_row_with_an_error_that_is_over_is_replaced_or_removed()
    {
        var record = new BucketRecord(1)
        {
            Attempts = [new(new(1, 0), new(9, 0), 1, default) { Error = "Customer" }],
        };
        var failing = Aged with { Records = new(BucketRecords.None.All.SetItem(0, record)) };
        var (one, other) = (new GroupRows(), new GroupRows());

        // The row of changes is that of an earlier run.
        Assert.True(one.Encode(failing).RemovesChanges);
        Assert.True(one.Encode(failing).IsChanges);
        Assert.True(one.Encode(Aged) is (_, IsChanges: false, RemovesChanges: true));

        other.Encode(Aged);
        Assert.True(other.Encode(failing).IsChanges);
        Assert.True(other.Encode(Aged).IsChanges);
        Assert.False(other.Encode(Aged.Reset(1, Aged.Progress)).RemovesChanges);
    }

    [Fact]
    public void Damaged_changes_are_reported_and_leave_the_older_state()
    {
        var rows = new GroupRows();
        var complete = rows.Encode(Aged).Row;
        var changes = rows.Encode(Aged with { Progress = Aged.Progress.Add(Range(1, 9)) }).Row;
        for (var i = 0; i < changes.Length; i++)
        {
            byte[] damaged = [.. changes[..i], (byte)~changes[i], .. changes[(i + 1)..]];

            Assert.True(Aged == GroupRows.Decode(complete, damaged, out var isDamaged));
            Assert.True(isDamaged);
        }
    }

    [Fact]
    public async Task A_member_without_a_worker_has_all_progress_after_a_restart()
    {
        await using var cluster = new Cluster();
        var a = await cluster.StartAsync("a", null);
        var b = await cluster.StartAsync("b", null, a);
        for (var i = 0; i < 80; i++)
        {
            await a.PublishAsync("news", "old");
            await a.EndLogAsync(Cluster.Topic);
        }

        await Cluster.ConvergeAsync(80, a, b);
        Assert.Equal(81, (await PublishAndWorkAsync(a, "first")).Count);
        Assert.Equal(["second"], await PublishAndWorkAsync(a, "second"));
        await Cluster.ConvergeAsync(82, a, b);
        await cluster.StopAsync(a);
        await cluster.StopAsync(b);
        b = await cluster.StartAsync("b", null);

        Assert.Equal(["third"], await PublishAndWorkAsync(b, "third"));
    }

    private static MessageRange Range(int log, long last) =>
        MessageRange.Of(new((ulong)log, 0), new SeqRange(1, last));

    private static async Task<List<string>> PublishAndWorkAsync(GossipNode node, string text)
    {
        var handled = new ConcurrentQueue<string>();
        await node.PublishAsync("news", text);
        await using var worker = await node.Groups.JoinAsync<string>(
            "news",
            "g",
            (message, _) =>
            {
                handled.Enqueue(message.Value);
                return Task.CompletedTask;
            },
            new() { JoinTimeout = TimeSpan.FromMilliseconds(100) });
        await node.Groups.WaitUntilIdleAsync("news", "g").WaitAsync(TimeSpan.FromMinutes(1));
        return [.. handled];
    }
}
