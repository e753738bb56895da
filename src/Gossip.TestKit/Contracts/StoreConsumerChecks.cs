using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Storage;

/// <summary>This part: publish keys, subscriptions and topic actors.</summary>
public abstract partial class StoreContract
{
    [StoreFact]
    [Row("G12")]
    public async Task A_key_is_found_once_its_batch_is_committed_and_after_a_restart()
    {
        var key = new PublishKey("order-1");
        var place = new StoredPublish(_log[2].Id, _log[2].Dot, 3, 2, 2);
        Assert.Null(await Store.FindKeyAsync(Id, key, Go));

        await CommitAsync(_log.Append(1, 2, position: 1) with { Keys = [new(key, place)] });
        Assert.Equal(place, await Store.FindKeyAsync(Id, key, Go));
        Assert.Equal([3, 4], place.Receipts.Select(r => r.Index));
        Assert.Null(await Store.FindKeyAsync(Id, new("order-2"), Go));
        Assert.Null(await Store.FindKeyAsync(TopicId.OfPublic(new("other")), key, Go));

        Store = await ReopenAsync(Store);
        Assert.Equal(place, await Store.FindKeyAsync(Id, key, Go));
    }

    [StoreFact]
    [Row("G12")]
    public async Task A_key_that_is_used_twice_is_a_bug_and_changes_nothing()
    {
        var key = new PublishKey("order-1");
        var place = new StoredPublish(_log[1].Id, _log[1].Dot, 0, 1, 1);
        await CommitAsync(_log.Append(1, 1, position: 1) with { Keys = [new(key, place)] });
        await Assert.ThrowsAsync<InvariantException>(() => CommitAsync(
            _log.Append(2, 2, position: 2) with { Keys = [new(key, place)] }));
        Assert.Equal(1, Assert.Single((await LoadAsync()).Logs).Head);
        Assert.Null(await Store.FindAsync(_log[2].Id, Go));
    }

    [StoreFact]
    [Row("G12")]
    public async Task A_recovered_key_is_found_with_the_position_that_its_entry_gets()
    {
        var key = new PublishKey("order-1");
        var hash = UInt128.MaxValue;
        var earlier = new StoredPublish(_log[1].Id, _log[1].Dot, 0, 1, 0);
        var place = new StoredPublish(_log[2].Id, _log[2].Dot, 0, 1, 0) { Content = Id.Hash };

        await CommitAsync(_log.Append(1, 2, position: 1) with
        {
            RecoveredKeys = [new(hash, earlier), new(hash, place), new(hash, earlier)],
        });
        Store = await ReopenAsync(Store);

        Assert.Equal(place with { Position = 2 }, await FindKeyAsync(key, hash));
        Assert.Null(await FindKeyAsync(key, hash - 1));
    }

    private Task<StoredPublish?> FindKeyAsync(PublishKey key, UInt128 hash) =>
        ((IRecoveredKeyStore)Store).FindKeyAsync(Id, key, hash, Go);

    [StoreFact]
    [Row("G12")]
    public async Task Only_old_keys_with_a_content_hash_expire_and_a_clock_leap_ages_none()
    {
        const long Leap = 1_000_000;
        PublishKey own = new("a"), recovered = new("b"), ofActor = new("c");
        var place = new StoredPublish(_log[1].Id, _log[1].Dot, 0, 1, 1) { Content = Id.Hash };
        await Store.FollowClockAsync(100, TimeSpan.FromSeconds(1), Go);
        await CommitAsync(_log.Append(1, 1, position: 1) with
        {
            Arrived = 100,
            Keys = [new(own, place), new(ofActor, place with { Content = null })],
            RecoveredKeys = [new(UInt128.One, place)],
        });
        await Store.FollowClockAsync(100 + Leap, TimeSpan.FromSeconds(1), Go);

        await Store.ExpireKeysAsync(100 + Leap, Go);
        Assert.Equal(place, await Store.FindKeyAsync(Id, own, Go));
        Assert.Equal(place, await FindKeyAsync(recovered, UInt128.One));

        await Store.ExpireKeysAsync(101 + Leap, Go);
        Assert.Null(await Store.FindKeyAsync(Id, own, Go));
        Assert.Null(await FindKeyAsync(recovered, UInt128.One));
        Assert.NotNull(await Store.FindKeyAsync(Id, ofActor, Go));
    }

    [StoreFact]
    [Row("G13")]
    public async Task A_position_inside_an_entry_is_kept_and_replaced()
    {
        var inside = new ConsumerOffset("zoo", 1) { Payloads = 3 };
        await Store.WriteReaderAsync(Id, inside, Go);

        Store = await ReopenAsync(Store);
        Assert.Equal(inside, await Store.FindReaderAsync(Id, "zoo", Go));

        await Store.WriteReaderAsync(Id, new("zoo", 2), Go);
        Assert.Equal(new ConsumerOffset("zoo", 2), await Store.FindReaderAsync(Id, "zoo", Go));
    }

    [StoreFact]
    [Row("G13")]
    public async Task Readers_are_kept_by_name_and_replaced()
    {
        await Store.WriteReaderAsync(Id, new("zoo", 1), Go);
        await Store.WriteReaderAsync(Id, new("bar", 9), Go);
        await Store.WriteReaderAsync(Id, new("zoo", 2), Go);

        Store = await ReopenAsync(Store);
        var readers = await Store.ReadersAsync(Id, Go);
        Assert.Equal([new("bar", 9), new ConsumerOffset("zoo", 2)], readers.AsEnumerable());
        Assert.Equal(new ConsumerOffset("zoo", 2), await Store.FindReaderAsync(Id, "zoo", Go));

        await Store.RemoveReaderAsync(Id, "zoo", Go);
        await Store.RemoveReaderAsync(Id, "nobody", Go);
        Assert.Equal("bar", Assert.Single(await Store.ReadersAsync(Id, Go)).Name);
        Assert.Null(await Store.FindReaderAsync(Id, "zoo", Go));
    }

    [StoreFact]
    [Row("G1")]
    public async Task What_a_closure_takes_back_is_counted_once_for_those_who_saw_it()
    {
        await CommitAsync(_log.Append(1, 4, position: 1));
        var history = await Store.HistoryAsync(Id, Go);
        Assert.Equal(0, history.TakenBack);
        await CommitAsync(_log.Batch() with { Logs = [_log.Record(3, 3, _log.ClosedAt(4))] });
        Assert.Equal(1, (await Store.HistoryAsync(Id, Go)).TakenBack);
        Assert.Equal(3, await Store.CountAfterAsync(Id, 0, Go));

        // Nothing that was delivered: another log closes where nothing lies.
        var other = new TestLog(Topic, 2);
        await CommitAsync(other.Batch() with { Logs = [other.Record(0, 0, other.ClosedAt(1))] });
        Store = await ReopenAsync(Store);
        Assert.Equal(history with { TakenBack = 1 }, await Store.HistoryAsync(Id, Go));
    }
}
