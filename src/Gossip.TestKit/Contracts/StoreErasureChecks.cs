using Gossip.Actors.Protocol;

namespace Gossip.TestKit.Contracts;

/// <summary>Checks erased payloads and tombstones.</summary>
internal sealed class StoreErasureChecks : StoreChecks
{
    public async Task An_erased_entry_keeps_its_place_and_loses_its_payloads()
    {
        await CommitAsync(Log.Append(1, 3, position: 1));
        var before = await Store.StatisticsAsync(Id, Go);
        var erasure = ErasureOf(Log[2], by: 9);
        await CommitAsync(Log.Batch() with { Erasures = [erasure], Erased = [erasure] });

        await VerifyAsync();
        await ReopenAsync();
        Check.Equal([erasure], (await LoadAsync()).Erasures.AsEnumerable());
        await VerifyAsync();

        async Task VerifyAsync()
        {
            var form = erasure.ToForm();
            var found = (await Store.FindAsync(Log[2].Id, Go))!;
            Check.Equal(form, found.PayloadList.ToArray());
            Check.True(found.IsErased);
            var read = await Store.ReadDeliveredAsync(Id, 0, 9, 9999, Go);
            Check.Equal([1, 0, 1], read.Select(d => d.Payloads.Length));
            Check.Equal(form,
                (await Store.ReadAsync(Id, Log.Id, new(2, 2), 1, 9999, Go))[0]
                    .PayloadList.ToArray());
            var after = await Store.StatisticsAsync(Id, Go);
            Check.Equal((3, 2), (after.Entries, after.Payloads));
            Check.Equal(before.Bytes - Log[2].PayloadList.Length + form.Length, after.Bytes);
        }
    }

    public async Task Of_two_erasures_the_lower_stands_and_what_is_not_held_is_only_kept()
    {
        await CommitAsync(Log.Append(1, 2, position: 1));
        var (high, low) = (ErasureOf(Log[1], by: 9), ErasureOf(Log[1], by: 3));
        var later = ErasureOf(Log[5], by: 9);
        var wrong = ErasureOf(Log[2], by: 9) with { Entry = Log[1].Id };
        foreach (var erasure in new[] { high, low, later, wrong, high })
        {
            await CommitAsync(Log.Batch() with { Erasures = [erasure], Erased = [erasure] });
        }

        var found = (await Store.FindAsync(Log[1].Id, Go))!;
        Check.Equal(low.ToForm(), found.PayloadList.ToArray());
        Check.False((await Store.FindAsync(Log[2].Id, Go))!.IsErased);
        Check.Equal([high, low, later, wrong], (await LoadAsync()).Erasures.AsEnumerable());
        Check.Equal(1, (await Store.StatisticsAsync(Id, Go)).Payloads);
    }

    public async Task Optional_tombstones_are_kept_for_each_slot_and_counted_at_a_load()
    {
        await CommitAsync(Log.Append(1, 2, position: 1));
        var (high, low) = (ErasureOf(Log[1], by: 9), ErasureOf(Log[1], by: 3));
        var unheld = ErasureOf(Log[5], by: 3);
        await CommitAsync(Log.Batch() with
        {
            Erasures = [high, unheld],
            Erased = [high],
            Tombstones = [TombstoneOf(high), TombstoneOf(unheld)],
        });
        await CommitAsync(
            Log.Batch() with { Tombstones = [TombstoneOf(low)], ErasuresDropped = [high] });
        await ReopenAsync();

        var record = await LoadAsync();
        Check.Equal([unheld], record.Erasures.AsEnumerable());
        Check.Equal(
            new(Log.Id, low.By, ErasureFingerprint.Of([low, unheld]), 5),
            Check.Single(record.ErasureTallies));
        Check.Equal(Log.Id, Check.Single(await Store.ErasedLogsAsync(Id, Go)));
        Check.Equal(
            low, Check.Single(await Store.ReadErasuresAsync(Id, Log.Id, new(1, 9), 1, Go)));
        var read = await Store.ReadTombstonesAsync(Id, Log.Id, new(2, 9), 9, 9999, Go);
        Check.Equal(unheld, Erasure.Of(Check.Single(read)));
        Check.Single(await Store.ReadTombstonesAsync(Id, Log.Id, new(1, 9), 9, 1, Go));
        ErasureSlot[] expected =
        [
            ErasureSlot.Of(low.Dot, TombstoneOf(low)) with { Recorded = low },
            ErasureSlot.Of(Log[2].Dot, Log[2]),
            new(unheld.Dot) { Recorded = unheld },
        ];
        var found = await Store.LookUpErasuresAsync(Id, [.. expected.Select(s => s.Dot)], Go);
        Check.Equal(expected, found.AsEnumerable());

        Entry TombstoneOf(Erasure erasure) =>
            Log[erasure.Dot.Seq] with { PayloadList = erasure.ToForm() };
    }

    public async Task A_restored_entry_has_its_payloads_again_and_no_tombstone()
    {
        await CommitAsync(Log.Append(1, 2, position: 1));
        var before = (await Store.StatisticsAsync(Id, Go), (await Store.SurveyAsync(Id, Go))[0]);
        var erasure = ErasureOf(Log[1], by: 9);
        await CommitAsync(Log.Batch() with
        {
            Erased = [erasure],
            Tombstones = [Log[1] with { PayloadList = erasure.ToForm() }],
        });

        await CommitAsync(Log.Batch() with { Restored = [Log[1]] });

        var read = await Store.ReadDeliveredAsync(Id, 0, 9, 9999, Go);
        Check.Equal(Log[1].PayloadList.ToArray(), read[0].Entry.PayloadList.ToArray());
        Check.Equal(
            before, (await Store.StatisticsAsync(Id, Go), (await Store.SurveyAsync(Id, Go))[0]));
        Check.Empty(await Store.ErasedLogsAsync(Id, Go));
        Check.Equal(1, (await Store.HistoryAsync(Id, Go)).TakenBack);
    }
}
