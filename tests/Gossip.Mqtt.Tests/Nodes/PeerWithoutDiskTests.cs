using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Transport;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class PeerWithoutDiskTests
{
    [Fact]
    public async Task A_listener_does_not_count_a_peer_in_memory_as_a_copy()
    {
        await using var cluster = new Cluster(new MemoryNetwork());
        var node = await cluster.StartAsync("node", AsMember);
        await cluster.StartAsync(
            "worker", options => AsMember(options) with { DataDirectory = null }, node);
        await Brokers.UntilAsync(() => node.ConnectedPeersOf("mqtt").Count == 1);

        await using (var listener = await MqttListener.StartAsync(node, Brokers.Defaults))
        {
            using var client = await RawClient.OpenAsync(listener.Addresses[0]);
            await client.SendAsync(new MqttConnectPacket { ClientId = "id", CleanSession = true });
            await client.ExpectAsync<MqttConnAckPacket>();
            await client.PublishAsync("a", "text");

            Assert.False(listener.Parts.Topic.CanGetCopy);
            Assert.Equal(1, listener.Status().AnswersWithoutCopy);
        }

        var always = Brokers.Defaults with { Acks = MqttAcks.Always };
        await using var strict = await MqttListener.StartAsync(node, always);
        await Brokers.UntilAsync(
            () => node.Status().Problems.Any(problem => problem.Code == MqttProblemCodes.NoPeer));

        GossipOptions AsMember(GossipOptions options) => options with
        {
            Topics = [new("mqtt"), new("mqtt.clients")],
            MemberSecretFile = cluster.DirectoryOf("secret"),
            MembersOnly = true,
        };
    }
}
