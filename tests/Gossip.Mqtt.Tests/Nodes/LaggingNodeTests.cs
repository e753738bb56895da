using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

/// <summary>
/// Records and messages replicate independently, so a record can arrive before the messages that
/// its cursor covers. These tests copy a record across a partition to hold a node in that state.
/// </summary>
[Slow]
[Row("G36")]
public sealed class LaggingNodeTests
{
    private const string RecordKey = "client//s";

    [Fact]
    public async Task An_outdated_correction_is_followed_by_the_current_value()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var record = await ReceiveValueInPartitionAsync(brokers);
        await CopyToLaggingNodeAsync(brokers, record with { Corrections = ["a"] });

        var resumed = await brokers.ConnectAsync(1, "s");
        await resumed.ExpectTextsAsync("old");
        await brokers.HealAsync();

        await resumed.ExpectTextsAsync("new");
    }

    [Fact]
    public async Task A_queued_value_is_repeated_after_an_outdated_retained_message()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await SubscribeAndPartitionAsync(brokers);
        var record = await DisconnectAsync(brokers, subscriber);
        await CopyToLaggingNodeAsync(brokers, record);
        await brokers.PublishAsync(0, "a", "new", retain: true);
        await CopyQueueToLaggingNodeAsync(brokers, record);

        var resumed = await brokers.ConnectAsync(1, "s");
        await resumed.ExpectTextsAsync("new");
        await resumed.SubscribeAsync("a");
        await resumed.ExpectTextsAsync("old");
        await brokers.HealAsync();

        await resumed.ExpectTextsAsync("new");
    }

    [Fact]
    public async Task The_record_keeps_an_outdated_correction_in_case_the_node_crashes()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var record = await ReceiveValueInPartitionAsync(brokers);
        await CopyToLaggingNodeAsync(brokers, record with { Corrections = ["a"] });

        var resumed = await brokers.ConnectAsync(1, "s");
        await resumed.ExpectTextsAsync("old");

        var saved = await WaitForRecordAsync(
            brokers, 1, later => later.Connection > record.Connection && later.Writes > 0);
        Assert.Equal("a", Assert.Single(saved.Corrections));
    }

    [Fact]
    public async Task A_session_that_leaves_early_gets_the_current_value_once_when_it_returns()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var record = await ReceiveValueInPartitionAsync(
            brokers, () => brokers.PublishAsync(1, "a", "concurrent", retain: true));
        await CopyToLaggingNodeAsync(brokers, record);
        var early = await brokers.ConnectAsync(1, "s");
        await early.ExpectTextsAsync("concurrent");
        await early.DisconnectAsync();
        await brokers.HealAsync();

        var later = await brokers.ConnectAsync(1, "s");
        await later.ExpectTextsAsync("new");
        await later.DisconnectAsync();

        var last = await WaitForRecordAsync(brokers, 1, saved => saved.DisconnectedAt is not null);
        Assert.Empty(last.Corrections);
    }

    /// <summary>Returns the record of a session that has got "old" and, at node 0, "new".</summary>
    private static async Task<SessionRecord> ReceiveValueInPartitionAsync(
        Brokers brokers, Func<Task>? beforeNewValue = null)
    {
        var subscriber = await SubscribeAndPartitionAsync(brokers);
        await (beforeNewValue?.Invoke() ?? Task.CompletedTask);
        await brokers.PublishAsync(0, "a", "new", retain: true);
        await subscriber.ExpectTextsAsync("new");
        return await DisconnectAsync(brokers, subscriber);
    }

    private static async Task<RawClient> SubscribeAndPartitionAsync(Brokers brokers)
    {
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        await brokers.PublishAsync(0, "a", "old", retain: true);
        await subscriber.ExpectTextsAsync("old");
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        return subscriber;
    }

    private static async Task<SessionRecord> DisconnectAsync(Brokers brokers, RawClient subscriber)
    {
        await subscriber.DisconnectAsync();
        return await WaitForRecordAsync(brokers, 0, record => record.DisconnectedAt is not null);
    }

    private static async Task CopyToLaggingNodeAsync(Brokers brokers, SessionRecord record)
    {
        var copy = record with { Writes = record.Writes + 1 };
        var message = OutgoingMessage.Of(SessionRecordFormat.Encode(copy));
        var records = await brokers.Cluster[1].Node.OpenLatestAsync("mqtt.clients");
        await records.WriteAsync(
            [LatestWrite.Put(RecordKey, message) with { Version = copy.Version }]);
    }

    /// <summary>The queue has a copy of the last message of node 0.</summary>
    private static async Task CopyQueueToLaggingNodeAsync(Brokers brokers, SessionRecord record)
    {
        var options = new SubscribeOptions { Start = StartAt.Beginning, StopAtEnd = true };
        List<Message<byte[]>> messages = [];
        await foreach (var message in brokers.Cluster[0].Node
            .SubscribeAsync<byte[]>("mqtt", options))
        {
            messages.Add(message);
        }

        var last = messages[^1];
        var content = Publication.Of(last, last.Value)!;
        var copy = QueuedMessage.Of(new(content, TopicPlace.Beginning, new(last)));
        var queue = OfflineQueue.EmptyFor(record).Add(copy) with { End = last.Cursor };
        var records = await brokers.Cluster[1].Node.OpenLatestAsync("mqtt.clients");
        await new QueueStore(records).SaveAsync(record, queue, CancellationToken.None);
    }

    private static async Task<SessionRecord> WaitForRecordAsync(
        Brokers brokers, int node, Func<SessionRecord, bool> condition)
    {
        var records = await brokers.Cluster[node].Node.OpenLatestAsync("mqtt.clients");
        SessionRecord? record = null;
        await Brokers.UntilAsync(async () =>
        {
            var stored = await records.GetAsync(RecordKey);
            record = SessionRecordFormat.TryDecode(stored!.Value);
            return condition(record!);
        });
        return record!;
    }
}
