using Gossip.Tests.Releases;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.FusionCache.Tests;

/// <summary>Pins the messages of the FusionCache backplane.</summary>
public sealed class ReleasedCacheFormatTests() : ReleasedFormat("fusioncache")
{
    private const long Timestamp = 643_445_856_000_000_001;

    private static readonly NotificationBatch Heartbeat =
        new(Channel: "products", Sender: "0123456789abcdef", Before: 17, IsLeaving: false, []);

    private protected override Task<RecordedMessage[]> WriteSamplesAsync()
    {
        // FusionCache removes a tag, and clears a cache, by setting an entry with a special key.
        var names = new FusionCacheOptions().InternalStrings;
        var (set, tag) = (BackplaneMessageAction.EntrySet, names.TagCacheKeyPrefix);
        var sender = new SenderSummary(
            "fedcba9876543210", "did:key:node", Run: 5, Count: 6, IsLeaving: true, Silence: 7,
            [new(Age: 8, new(set, "apple", Timestamp))]);
        var welcome = new Welcome(To: "00112233aabbccdd", Covers: 9, [sender]);
        return Task.FromResult<RecordedMessage[]>(
        [
            Write(Heartbeat) with { Name = "heartbeat" },
            Write(Heartbeat with { IsLeaving = true }) with { Name = "leaving" },
            Write(Heartbeat with { Run = 3, Age = 4 }) with { Name = "run and age" },
            Write(Heartbeat with { Age = 0, Welcome = welcome }) with { Name = "welcome" },
            WriteChanges("set", set, "apple", "Zoë"),
            WriteChanges("remove", BackplaneMessageAction.EntryRemove, "apple"),
            WriteChanges("expire", BackplaneMessageAction.EntryExpire, "apple"),
            WriteChanges("remove by tag", set, tag + "fruit"),
            WriteChanges("clear", set, tag + names.ClearRemoveTag),
            WriteChanges("clear with fail-safe", set, tag + names.ClearExpireTag),
        ]);
    }

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(RecordedMessage recorded)
    {
        var batch = NotificationBatch.TryParse(recorded.GetData());
        Assert.NotNull(batch);
        return Task.FromResult(Write(batch));
    }

    private static RecordedMessage WriteChanges(
        string name, BackplaneMessageAction action, params string[] keys)
    {
        var changes = Array.ConvertAll(keys, key => new Notification(action, key, Timestamp));
        return Write(Heartbeat with { Notifications = changes }) with { Name = name };
    }

    private static RecordedMessage Write(NotificationBatch batch) =>
        RecordedMessage.Of(batch.ToBytes()) with { Topic = NotificationBatch.Topic };
}
