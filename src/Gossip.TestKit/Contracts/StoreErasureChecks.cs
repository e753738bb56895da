using Gossip.Actors.Protocol;

namespace Gossip.Tests.Storage;

/// <summary>This part: payloads that are taken back.</summary>
public abstract partial class StoreContract
{
    [StoreFact]
    [Row("G14")]
    public async Task An_erased_entry_keeps_its_place_and_loses_its_payloads()
    {
        await CommitAsync(_log.Append(1, 3, position: 1));
        var before = await Store.StatisticsAsync(Id, Go);
        var erasure = ErasureOf(_log[2], by: 9);
        await CommitAsync(_log.Batch() with { Erasures = [erasure], Erased = [erasure] });

        await Check();
        Store = await ReopenAsync(Store);
        Assert.Equal([erasure], (await LoadAsync()).Erasures.AsEnumerable());
        await Check();

        async Task Check()
        {
            var form = erasure.ToForm();
            var found = (await Store.FindAsync(_log[2].Id, Go))!;
            Assert.Equal(form, found.PayloadList.ToArray());
            Assert.True(found.IsErased);
            var read = await Store.ReadDeliveredAsync(Id, 0, 9, 9999, Go);
            Assert.Equal([1, 0, 1], read.Select(d => d.Payloads.Length));
            Assert.Equal(form,
                (await Store.ReadAsync(Id, _log.Id, new(2, 2), 1, 9999, Go))[0]
                    .PayloadList.ToArray());
            var after = await Store.StatisticsAsync(Id, Go);
            Assert.Equal((3, 2), (after.Entries, after.Payloads));
            Assert.Equal(before.Bytes - _log[2].PayloadList.Length + form.Length, after.Bytes);
        }
    }

    [StoreFact]
    [Row("G14")]
    public async Task Of_two_erasures_the_lower_stands_and_what_is_not_held_is_only_kept()
    {
        await CommitAsync(_log.Append(1, 2, position: 1));
        var (high, low) = (ErasureOf(_log[1], by: 9), ErasureOf(_log[1], by: 3));
        var later = ErasureOf(_log[5], by: 9);
        var wrong = ErasureOf(_log[2], by: 9) with { Entry = _log[1].Id };
        foreach (var erasure in new[] { high, low, later, wrong, high })
        {
            await CommitAsync(_log.Batch() with { Erasures = [erasure], Erased = [erasure] });
        }

        var found = (await Store.FindAsync(_log[1].Id, Go))!;
        Assert.Equal(low.ToForm(), found.PayloadList.ToArray());
        Assert.False((await Store.FindAsync(_log[2].Id, Go))!.IsErased);
        Assert.Equal([high, low, later, wrong], (await LoadAsync()).Erasures.AsEnumerable());
        Assert.Equal(1, (await Store.StatisticsAsync(Id, Go)).Payloads);
    }

    [StoreFact]
    [Row("G14")]
    public async Task Tombstones_are_kept_for_each_slot_and_counted_at_a_load()
    {
        await CommitAsync(_log.Append(1, 2, position: 1));
        var (high, low) = (ErasureOf(_log[1], by: 9), ErasureOf(_log[1], by: 3));
        var unheld = ErasureOf(_log[5], by: 3);
        await CommitAsync(_log.Batch() with
        {
            Erasures = [high, unheld],
            Erased = [high],
            Tombstones = [TombstoneOf(high), TombstoneOf(unheld)],
        });
        await CommitAsync(
            _log.Batch() with { Tombstones = [TombstoneOf(low)], ErasuresDropped = [high] });
        Store = await ReopenAsync(Store);

        var record = await LoadAsync();
        Assert.Equal([unheld], record.Erasures.AsEnumerable());
        Assert.Equal(
            new(_log.Id, low.By, ErasureFingerprint.Of([low, unheld]), 5),
            Assert.Single(record.ErasureTallies));
        Assert.Equal(_log.Id, Assert.Single(await Store.ErasedLogsAsync(Id, Go)));
        Assert.Equal(
            low, Assert.Single(await Store.ReadErasuresAsync(Id, _log.Id, new(1, 9), 1, Go)));
        var read = await Store.ReadTombstonesAsync(Id, _log.Id, new(2, 9), 9, 9999, Go);
        Assert.Equal(unheld, Erasure.Of(Assert.Single(read)));
        Assert.Single(await Store.ReadTombstonesAsync(Id, _log.Id, new(1, 9), 9, 1, Go));
        ErasureSlot[] expected =
        [
            ErasureSlot.Of(low.Dot, TombstoneOf(low)) with { Recorded = low },
            ErasureSlot.Of(_log[2].Dot, _log[2]),
            new(unheld.Dot) { Recorded = unheld },
        ];
        var found = await Store.LookUpErasuresAsync(Id, [.. expected.Select(s => s.Dot)], Go);
        Assert.Equal(expected, found.AsEnumerable());

        Entry TombstoneOf(Erasure erasure) =>
            _log[erasure.Dot.Seq] with { PayloadList = erasure.ToForm() };
    }

    [StoreFact]
    [Row("G14")]
    public async Task A_restored_entry_has_its_payloads_again_and_no_tombstone()
    {
        await CommitAsync(_log.Append(1, 2, position: 1));
        var before = (await Store.StatisticsAsync(Id, Go), (await Store.SurveyAsync(Id, Go))[0]);
        var erasure = ErasureOf(_log[1], by: 9);
        await CommitAsync(_log.Batch() with
        {
            Erased = [erasure],
            Tombstones = [_log[1] with { PayloadList = erasure.ToForm() }],
        });

        await CommitAsync(_log.Batch() with { Restored = [_log[1]] });

        var read = await Store.ReadDeliveredAsync(Id, 0, 9, 9999, Go);
        Assert.Equal(_log[1].PayloadList.ToArray(), read[0].Entry.PayloadList.ToArray());
        Assert.Equal(
            before, (await Store.StatisticsAsync(Id, Go), (await Store.SurveyAsync(Id, Go))[0]));
        Assert.Empty(await Store.ErasedLogsAsync(Id, Go));
        Assert.Equal(1, (await Store.HistoryAsync(Id, Go)).TakenBack);
    }

    private static Erasure ErasureOf(Entry entry, byte by)
    {
        var key = new byte[Did.KeyBytes];
        (key[0], key[1]) = (2, by);
        return new(
            entry.Dot, entry.Id, Did.FromKey(key), new byte[SignedHeader.SignatureBytes]);
    }
}
