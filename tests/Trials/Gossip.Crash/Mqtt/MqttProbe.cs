using System.Collections.Concurrent;
using System.Text;
using Gossip.Tests;

namespace Gossip.Crash;

/// <summary>Examines the nodes through short connections of its own.</summary>
internal sealed class MqttProbe(MqttRig rig)
{
    private int _probes;

    /// <summary>Returns the retained values that a new subscriber gets.</summary>
    public async Task<IReadOnlyDictionary<string, string>> ReadRetainedAsync(
        MqttNode node, string filter)
    {
        var marker = NextName();
        ConcurrentDictionary<string, string> values = [];
        using var client = new PlainMqttClient("")
        {
            OnNamedMessage = (name, payload) => values[name] = Encoding.UTF8.GetString(payload),
        };
        await ConnectAsync(client, node);
        await AwaitAsync(client.SubscribeAsync(filter), client.SubscribeAsync(marker));

        // Retained values precede the messages that are published after the subscription.
        await AwaitAsync(client.PublishAsync(marker, "end"u8));
        await rig.RequireAsync(() => values.TryRemove(marker, out _), "read retained values");
        return values;
    }

    public async Task PublishAsync(MqttNode node, IEnumerable<string> names)
    {
        using var client = new PlainMqttClient("");
        await ConnectAsync(client, node);
        await AwaitAsync([.. names.Select(name => client.PublishAsync(name, "probe"u8))]);
    }

    /// <summary>Waits until the peer has the messages and sessions that a node has now.</summary>
    public Task WaitForCopyAsync(MqttNode node) => rig.RequireAsync(
        async () =>
        {
            var name = NextName();
            using var writer = new PlainMqttClient(name) { IsPersistent = true };
            using var reader = new PlainMqttClient(name) { IsPersistent = true };
            await ConnectAsync(writer, node);
            await AwaitAsync(writer.PublishAsync(name, "copied"u8, retain: true));
            await ConnectAsync(reader, rig.PeerOf(node));
            return reader.HasResumed && (await ReadRetainedAsync(rig.PeerOf(node), name)).Count > 0;
        },
        "continue at the other node");

    private string NextName() => $"probe/{Interlocked.Increment(ref _probes)}";

    private Task ConnectAsync(PlainMqttClient client, MqttNode node) => rig.RequireAsync(
        () => client.TryConnectAsync(node.Address).WaitAsync(MqttRig.Deadline, rig.Stop),
        "connect");

    private Task AwaitAsync(params Task[] answers) =>
        Task.WhenAll(answers).WaitAsync(MqttRig.Deadline, rig.Stop);
}
