using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.TestKit.Contracts;

/// <summary>Checks commits, generations and what a restart finds.</summary>
internal sealed class StoreCommitChecks : StoreChecks
{
    public async Task Topics_are_remembered_in_name_order_and_joining_twice_changes_nothing()
    {
        await Store.JoinAsync(new TopicName("zebra"), null, Go);
        await Store.JoinAsync(new TopicName("Alpha"), null, Go);
        await CommitAsync(Log.Append(1, 2));
        await Store.JoinAsync(Topic, null, Go);
        Check.Equal(
            [new("Alpha"), Topic, new("zebra")],
            (await Store.TopicsAsync(Go)).AsEnumerable());
        Check.Equal(2, Check.Single((await LoadAsync()).Logs).Head);
    }

    public async Task A_new_topic_is_empty()
    {
        var record = await LoadAsync();
        Check.Equal((Id, Topic, null, 0L), Of(record));
        Check.Empty(record.Logs);
        Check.Empty(record.Islands);
        Check.Equal(new(0, 0, 0, 0, 0, 0), await Store.StatisticsAsync(Id, Go));
        Check.Empty(await Store.ReadDeliveredAsync(Id, 0, 10, 1000, Go));
        Check.Empty(await Store.ReadAsync(Id, Log.Id, new(1, 9), 10, 1000, Go));
        Check.Null(await Store.FindAsync(Log[1].Id, Go));
    }

    public async Task A_topic_that_was_not_joined_is_a_bug_of_the_caller()
    {
        var other = new TestLog(new("other"), 1);
        await Check.ThrowsAsync<InvariantException>(() => CommitAsync(other.Append(1, 1)));
        await Check.ThrowsAsync<InvariantException>(
            () => Store.LoadAsync(new TopicName("other"), 1, Go));
    }

    public async Task Reopening_finds_logs_islands_closures_position_and_incarnation()
    {
        var other = new TestLog(Topic, 2, ulong.MaxValue);
        var own = ulong.MaxValue - 1;
        await CommitAsync(Log.Append(1, 3, position: 1) with { OwnIncarnation = own });
        await CommitAsync(Log.Batch(Log[7], Log[5]));
        await CommitAsync(other.Append(1, 4) with
        {
            Logs = [other.Record(1, 0, other.ClosedAt(2))],
        });
        await ReopenAsync();
        var record = await LoadAsync();
        Check.Equal((Id, Topic, own, 3L), Of(record));
        Check.Equal(
            [Log.Record(3, 3), other.Record(1, 0, other.ClosedAt(2))], record.Logs.AsEnumerable());
        Check.Equal(
            [
                new OutOfOrderEntry(Log[5].Dot, Log[5].Id, Log[4].Id),
                new OutOfOrderEntry(Log[7].Dot, Log[7].Id, Log[6].Id),
            ],
            record.Islands.AsEnumerable());
    }

    public async Task A_batch_that_breaks_a_rule_leaves_nothing_behind()
    {
        await CommitAsync(Log.Append(1, 2, position: 1));
        var before = await LoadAsync();
        var fresh = new TestLog(Topic, 9);
        TopicCommit[] wrong =
        [
            Log.Append(3, 4, position: 3) with { Entries = [Log[3], Log[4], Log[2]] },
            Log.Append(3, 4, position: 3) with { Entries = [Log[3], Log[4], Log[3]] },
            Log.Append(3, 4, position: 3) with { Entries = [Log[3]] },
            Log.Append(3, 4, position: 2),
            Log.Append(3, 3) with { Placements = [new(Log[1].Dot, 3)] },
            fresh.Append(1, 1) with { Entries = [fresh[1], Log[1]] },
        ];
        foreach (var commit in wrong)
        {
            await Check.ThrowsAsync<InvariantException>(
                () => CommitAsync(commit with { OwnIncarnation = 77 }));
        }

        var after = await LoadAsync();
        Check.Equal(Of(before), Of(after));
        Check.Equal(before.Logs.AsEnumerable(), after.Logs.AsEnumerable());
        Check.Empty(after.Islands);
        Check.Null(await Store.FindAsync(Log[3].Id, Go));
        await CommitAsync(Log.Append(3, 4, position: 3));
        Check.Equal(4, (await Store.ReadDeliveredAsync(Id, 0, 9, 9999, Go)).Length);
    }

    public async Task A_closure_takes_entries_out_of_delivery_and_never_lifts()
    {
        await CommitAsync(Log.Append(1, 6, position: 1));
        await CommitAsync(Log.Batch() with { Logs = [Log.Record(3, 3, Log.ClosedAt(4))] });
        Check.Equal([1L, 2, 3], await PositionsAsync(0));
        Check.Equal(3, (await Store.StatisticsAsync(Id, Go)).Entries);
        Check.Equal(6, (await Store.ReadAsync(Id, Log.Id, new(1, 9), 9, 9999, Go)).Length);
        Check.NotNull(await Store.FindAsync(Log[5].Id, Go));
        var located = Check.Single(await Store.LocateAsync(Log[5].Id, Log[5].Id, 9, Go));
        Check.True(located.Position is >= 0 and <= 6);

        // Disputed entries may still come, and even be placed: kept, and never delivered.
        await CommitAsync(Log.Batch(Log[7]) with { Placements = [new(Log[7].Dot, 7)] });
        Check.Equal([1L, 2, 3], await PositionsAsync(0));
        Check.Equal(3, (await Store.StatisticsAsync(Id, Go)).Entries);
        var record = await LoadAsync();
        Check.Equal(7, record.Position);
        Check.Empty(record.Islands);
        foreach (var lifted in new[] { null, Log.ClosedAt(5) })
        {
            await Check.ThrowsAsync<InvariantException>(
                () => CommitAsync(Log.Batch() with { Logs = [Log.Record(3, 3, lifted)] }));
        }

        await CommitAsync(Log.Batch() with { Logs = [Log.Record(1, 1, Log.ClosedAt(2))] });
        Check.Equal([1L], await PositionsAsync(0));
        Check.Equal(
            Log.Record(1, 1, Log.ClosedAt(2)), Check.Single((await LoadAsync()).Logs));
    }

    public async Task An_end_that_a_policy_set_can_rise_and_its_entries_come_again_as_late()
    {
        await CommitAsync(Log.Append(1, 4, position: 1));
        await CommitAsync(Log.Batch() with { Logs = [Log.Record(2, 2) with { PolicyEnd = 3 }] });
        Check.Equal([1L, 2], await PositionsAsync(0));

        await CommitAsync(Log.Batch() with { Logs = [Log.Record(4, 2)] });
        Check.Equal(Log.Record(4, 2), Check.Single((await LoadAsync()).Logs));
        Check.Equal(4, (await Store.StatisticsAsync(Id, Go)).Entries);
        await CommitAsync(Log.Batch() with
        {
            Logs = [Log.Record(4, 4)],
            Placements = [new(Log[3].Dot, 5), new(Log[4].Dot, 6)],
        });

        Check.Equal(
            [(1L, false), (2L, false), (5L, true), (6L, true)],
            (await Store.ReadDeliveredAsync(Id, 0, 9, 9999, Go))
                .Select(delivered => (delivered.Position, delivered.IsLate)));
    }

    public async Task Unconfirmed_keys_are_kept_until_a_commit_replaces_them()
    {
        await CommitAsync(Log.Batch() with { Unconfirmed = [Log.Id.Author] });
        await CommitAsync(Log.Append(1, 1));
        Check.Equal(Log.Id.Author, Check.Single((await LoadAsync()).Unconfirmed));

        await CommitAsync(Log.Batch() with { Unconfirmed = [] });
        Check.Empty((await LoadAsync()).Unconfirmed);
    }

    public async Task An_older_generation_is_refused_once_a_newer_one_loaded()
    {
        await CommitAsync(Log.Append(1, 1));
        await LoadAsync();
        var refusal = await Check.ThrowsAsync<StoreException>(
            () => Store.CommitAsync(Log.Append(2, 2), Generation - 1, Go));
        Check.Equal(StoreFault.Superseded, refusal.Fault);
        Check.False(refusal.OutcomeUnknown);
        Check.Null(await Store.FindAsync(Log[2].Id, Go));
        refusal = await Check.ThrowsAsync<StoreException>(
            () => Store.LoadAsync(Topic, Generation - 1, Go));
        Check.Equal(StoreFault.Superseded, refusal.Fault);
        await CommitAsync(Log.Append(2, 2));
        Check.Null(Store.Fault);
    }

    public async Task A_load_sees_every_commit_that_was_asked_before_it()
    {
        var commits = Enumerable.Range(1, 40).Select(n => CommitAsync(Log.Append(n, n))).ToList();
        var load = LoadAsync();
        var late = Store.CommitAsync(Log.Append(41, 41), Generation - 1, Go);
        Check.Equal(40, Check.Single((await load).Logs).Head);
        await Task.WhenAll(commits);
        await Check.ThrowsAsync<StoreException>(() => late);
    }

    public async Task A_cancelled_call_does_nothing()
    {
        var gone = new CancellationToken(canceled: true);
        await Check.ThrowsAsync<OperationCanceledException>(
            () => Store.CommitAsync(Log.Append(1, 1), Generation, gone));
        Check.Null(await Store.FindAsync(Log[1].Id, Go));
    }

    private static (TopicId, TopicName, ulong?, long) Of(TopicRecord record) =>
        (record.Topic, record.Name, record.OwnIncarnation, record.Position);
}
