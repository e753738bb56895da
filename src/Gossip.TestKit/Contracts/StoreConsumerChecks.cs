using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.TestKit.Contracts;

/// <summary>Checks publish keys, subscriptions and the history of delivery.</summary>
internal sealed class StoreConsumerChecks : StoreChecks
{
    public async Task A_key_is_found_once_its_batch_is_committed_and_after_a_restart()
    {
        var key = new PublishKey("order-1");
        var place = new StoredPublish(Log[2].Id, Log[2].Dot, 3, 2, 2);
        Check.Null(await Store.FindKeyAsync(Id, key, Go));

        await CommitAsync(Log.Append(1, 2, position: 1) with { Keys = [new(key, place)] });
        Check.Equal(place, await Store.FindKeyAsync(Id, key, Go));
        Check.Equal([3, 4], place.Receipts.Select(r => r.Index));
        Check.Null(await Store.FindKeyAsync(Id, new("order-2"), Go));
        Check.Null(await Store.FindKeyAsync(TopicId.OfPublic(new("other")), key, Go));

        await ReopenAsync();
        Check.Equal(place, await Store.FindKeyAsync(Id, key, Go));
    }

    public async Task A_key_that_is_used_twice_is_a_bug_and_changes_nothing()
    {
        var key = new PublishKey("order-1");
        var place = new StoredPublish(Log[1].Id, Log[1].Dot, 0, 1, 1);
        await CommitAsync(Log.Append(1, 1, position: 1) with { Keys = [new(key, place)] });
        await Check.ThrowsAsync<InvariantException>(() => CommitAsync(
            Log.Append(2, 2, position: 2) with { Keys = [new(key, place)] }));
        Check.Equal(1, Check.Single((await LoadAsync()).Logs).Head);
        Check.Null(await Store.FindAsync(Log[2].Id, Go));
    }

    public async Task Optional_only_old_keys_with_a_content_hash_expire()
    {
        const long Leap = 1_000_000;
        PublishKey own = new("a"), ofActor = new("c");
        var place = new StoredPublish(Log[1].Id, Log[1].Dot, 0, 1, 1) { Content = Id.Hash };
        await Store.FollowClockAsync(100, TimeSpan.FromSeconds(1), Go);
        await CommitAsync(Log.Append(1, 1, position: 1) with
        {
            Arrived = 100,
            Keys = [new(own, place), new(ofActor, place with { Content = null })],
        });
        await Store.FollowClockAsync(100 + Leap, TimeSpan.FromSeconds(1), Go);

        await Store.ExpireKeysAsync(100 + Leap, Go);
        Check.Equal(place, await Store.FindKeyAsync(Id, own, Go));

        await Store.ExpireKeysAsync(101 + Leap, Go);
        Check.Null(await Store.FindKeyAsync(Id, own, Go));
        Check.NotNull(await Store.FindKeyAsync(Id, ofActor, Go));
    }

    public async Task Optional_a_position_inside_an_entry_is_kept()
    {
        var inside = new ConsumerOffset("zoo", 1) { Payloads = 3 };
        await Store.WriteReaderAsync(Id, inside, Go);

        await ReopenAsync();
        Check.Equal(inside, await Store.FindReaderAsync(Id, "zoo", Go));

        await Store.WriteReaderAsync(Id, new("zoo", 2), Go);
        Check.Equal(new ConsumerOffset("zoo", 2), await Store.FindReaderAsync(Id, "zoo", Go));
    }

    public async Task Readers_are_kept_by_name_and_replaced()
    {
        await Store.WriteReaderAsync(Id, new("zoo", 1), Go);
        await Store.WriteReaderAsync(Id, new("bar", 9), Go);
        await Store.WriteReaderAsync(Id, new("zoo", 2), Go);

        await ReopenAsync();
        var readers = await Store.ReadersAsync(Id, Go);
        Check.Equal([new("bar", 9), new ConsumerOffset("zoo", 2)], readers.AsEnumerable());
        Check.Equal(new ConsumerOffset("zoo", 2), await Store.FindReaderAsync(Id, "zoo", Go));

        await Store.RemoveReaderAsync(Id, "zoo", Go);
        await Store.RemoveReaderAsync(Id, "nobody", Go);
        Check.Equal("bar", Check.Single(await Store.ReadersAsync(Id, Go)).Name);
        Check.Null(await Store.FindReaderAsync(Id, "zoo", Go));
    }

    public async Task What_a_closure_takes_back_is_counted_once_for_those_who_saw_it()
    {
        await CommitAsync(Log.Append(1, 4, position: 1));
        var history = await Store.HistoryAsync(Id, Go);
        Check.Equal(0, history.TakenBack);
        await CommitAsync(Log.Batch() with { Logs = [Log.Record(3, 3, Log.ClosedAt(4))] });
        Check.Equal(1, (await Store.HistoryAsync(Id, Go)).TakenBack);
        Check.Equal(3, await Store.CountAfterAsync(Id, 0, Go));

        // Nothing that was delivered: another log closes where nothing lies.
        var other = new TestLog(Topic, 2);
        await CommitAsync(other.Batch() with { Logs = [other.Record(0, 0, other.ClosedAt(1))] });
        await ReopenAsync();
        Check.Equal(history with { TakenBack = 1 }, await Store.HistoryAsync(Id, Go));
    }
}
