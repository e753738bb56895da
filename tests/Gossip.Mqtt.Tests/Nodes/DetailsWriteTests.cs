using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Upkeep;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

/// <summary>
/// When records are written for operators. A listener that is alone writes none by itself, so the
/// tests run each round.
/// </summary>
[Slow]
public sealed class DetailsWriteTests : IAsyncLifetime
{
    private const int PayloadLimit = 64 * 1024;

    private Brokers _brokers = null!;
    private ConnectionUpkeep _upkeep = null!;

    public async Task InitializeAsync()
    {
        _brokers = await Brokers.StartAsync(1, sizes: new() { PayloadBytesMax = PayloadLimit });
        var parts = _brokers[0].Parts;
        _upkeep = new(parts.Clients, parts.Records, parts.Live, parts.Pauses);
    }

    public async Task DisposeAsync() => await _brokers.DisposeAsync();

    [Fact]
    public async Task A_listener_that_is_alone_writes_nothing_and_a_failed_write_is_repeated()
    {
        await (await ConnectWithoutSessionAsync("c")).SubscribeAsync("a");

        await _brokers[0].Parts.SaveDetailsAsync(default);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => _upkeep.SaveDetailsAsync(new(canceled: true)));

        Assert.Equal(0, (await FindAsync("c")).Writes);
        Assert.Equal(1, await CountWrittenAsync("c"));
        Assert.Equal(1, (await FindAsync("c")).Details!.SubscriptionCount);
    }

    [Fact]
    public async Task An_idle_client_and_one_that_keeps_up_cause_no_writes()
    {
        await (await _brokers.SubscriberAsync(0, "idle", "b")).DisconnectAsync();
        await _brokers.ConnectAsync(0, "idle");
        var busy = await ConnectWithoutSessionAsync("busy");
        await busy.SubscribeAsync("a");
        Assert.Equal(1, await CountWrittenAsync("idle", "busy"));

        foreach (var count in new[] { 1, 4, 1 })
        {
            string[] texts = [.. Enumerable.Repeat("x", count)];
            await PublishAsync(texts);
            await UntilWaitingAsync("busy", count);
            Assert.Equal(0, await CountWrittenAsync("idle", "busy"));
            await busy.ExpectTextsAsync(texts);
            await UntilWaitingAsync("busy", 0);
        }

        var idle = await FindAsync("idle");
        Assert.Equal((0, default), (idle.Writes, idle.Details!.Waiting));
    }

    [Fact]
    public async Task A_round_ends_at_its_limit_of_bytes_and_the_next_one_continues()
    {
        string[] ids = [.. Enumerable.Range(0, 8).Select(i => $"c{i}")];
        foreach (var id in ids)
        {
            await (await ConnectWithWillAsync(id, 50_000)).SubscribeAsync("a");
        }

        Assert.Equal(6, await CountWrittenAsync(ids));
        Assert.Equal(2, await CountWrittenAsync(ids));
        Assert.Equal(0, await CountWrittenAsync(ids));
    }

    [Fact]
    public async Task A_record_without_room_for_its_details_is_not_written_for_them()
    {
        var client = await ConnectWithWillAsync("large", PayloadLimit - 900);
        await client.SubscribeAsync(new('a', 900));

        Assert.Equal(0, await CountWrittenAsync("large"));
    }

    [Fact]
    public void Only_a_large_change_of_a_lasting_backlog_is_worth_a_write()
    {
        var backlog = new ReportedBacklog();
        WaitingCount[] samples =
        [
            new(0, true), new(0, true), new(10, false), new(10, false), new(19, false),
            new(20, false), new(11, false), new(10, false), new(11, true), new(12, false), default,
        ];
        List<int> written = [];

        foreach (var sample in samples)
        {
            backlog.Sample(sample, steps: 0);
            if (backlog.IsOutdated)
            {
                written.Add(backlog.Current.Messages);
                backlog.NoteReported();
            }
        }

        Assert.Equal([10, 20, 10, 11, 0], written);
    }

    private Task<RawClient> ConnectWithoutSessionAsync(string id) =>
        _brokers.ConnectAsync(0, id, connect => connect.SessionExpiryInterval = 0);

    private Task<RawClient> ConnectWithWillAsync(string id, int bytes) =>
        _brokers.ConnectAsync(0, id, connect =>
        {
            (connect.SessionExpiryInterval, connect.WillFlag) = (0, true);
            (connect.WillTopic, connect.WillMessage) = ("will", new byte[bytes]);
        });

    private async Task PublishAsync(string[] texts)
    {
        var client = await ConnectWithoutSessionAsync("publisher");
        await client.PublishAllAsync("a", texts);
        await client.DisconnectAsync();
    }

    private Task UntilWaitingAsync(string id, int count) =>
        Brokers.UntilAsync(() => _brokers[0].GetClient(id).Waiting == count);

    private async Task<SessionRecord> FindAsync(string id) =>
        (await _brokers[0].Parts.Records.FindAsync(new("", id), default))!;

    /// <summary>Runs a round, and returns how many of the clients' records it has written.
    /// </summary>
    private async Task<int> CountWrittenAsync(params string[] ids)
    {
        var before = await Task.WhenAll(ids.Select(FindAsync));
        await _upkeep.SaveDetailsAsync(default);
        var after = await Task.WhenAll(ids.Select(FindAsync));
        return after.Where((record, i) => record.Version != before[i].Version).Count();
    }
}
