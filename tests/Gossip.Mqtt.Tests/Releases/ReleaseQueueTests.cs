using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Topics;
using Gossip.Tests;
using Gossip.Tests.Releases;

namespace Gossip.Mqtt.Tests;

/// <summary>
/// Opens an offline queue that a running listener of a release stored. A client would not show that
/// it is unusable, because the listener then reads the messages from the topic.
/// </summary>
[Slow]
public sealed class ReleaseQueueTests
{
    [Theory]
    [InlineData("56e5b473/hub-sqlite")]
    [InlineData("cf43580c/hub-sqlite")]
    [InlineData("7d59997a/hub-sqlite")]
    public async Task A_queue_fits_its_session_and_the_message_in_the_topic(string archive)
    {
        using var fixture = new HubFixture(archive);
        await using var node = await fixture.Hub.StartAsync();
        var options = new MqttOptions();
        var clients = await node.OpenLatestAsync(options.ClientsTopic);
        var sleeper = new ClientKey("", "sleeper");

        var queue = await new QueueStore(clients).FindAsync(sleeper, default);

        Assert.NotNull(queue);
        var session = await clients.GetAsync(SessionStore.KeyOf(sleeper));
        Assert.True(queue.HasFiltersOf(SessionRecordFormat.TryDecode(session!.Value)!));

        var copy = Assert.Single(queue.Messages).ToMessage();
        using var deadline = new CancellationTokenSource(ReleaseHub.Patience);
        var original = await node.SubscribeAsync<byte[]>(options.Topic, null, deadline.Token)
            .FirstAsync(message => message.Subject == "letters.1", deadline.Token);
        Assert.Equal((original.Id, original.Slot), (copy.Id, copy.Slot));
        Assert.Equal(original.Value, copy.Value);
        Assert.Equal(original.Headers.ToDictionary(), copy.Headers.ToDictionary());
    }
}
