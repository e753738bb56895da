using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>Runs the first example of docs/mqtt.md in a shell, on free ports.</summary>
[Trait("Row", "G32")]
[Slow]
public sealed class MqttGuideTests
{
    [ShellFact("command -v mosquitto_sub")]
    public async Task A_persistent_subscriber_gets_every_message_although_its_node_was_killed()
    {
        var ports = Ports.Find(3);
        var blocks = SourceTree.Read("docs/mqtt.md")
            .Replace("1883", "$port1", StringComparison.Ordinal)
            .Replace("1884", "$port2", StringComparison.Ordinal)
            .Split("```");
        using var shell = new Shell();

        // On a busy machine, the default waits for a peer (5 s and 2 s) could run out.
        shell.Enter($$"""
            seed=127.0.0.1:{{ports[0]}} port1={{ports[1]}} port2={{ports[2]}}
            gossip() {
                export GOSSIP_MQTT_START_TIMEOUT='2 m'
                case $1 in
                    seed) export GOSSIP_LISTEN=$seed GOSSIP_MQTT_ACKS=always ;;
                    member) export GOSSIP_BOOTSTRAP=$seed ;;
                esac
                exec dotnet '{{AppContext.BaseDirectory}}gossip.dll' "$@" --api 127.0.0.1:0
            }
            """);
        shell.Enter(blocks[1]);
        await shell.ReadUntilAsync("ready");
        await shell.ReadUntilAsync("ready");

        Assert.Contains("kill -9", blocks[3], StringComparison.Ordinal);
        Assert.Equal(Enumerable.Range(1, 100).Select(i => $"{i}"), await shell.RunAsync(blocks[3]));
    }
}
