using Gossip.Host.Tests.Upgrade;
using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>Other people's clients, at a node process with tokens and every transport.</summary>
[Trait("Row", "G32")]
[Slow]
public sealed class RealClientTests
{
    /// <summary>Mosquitto's clients have no WebSocket before version 2.1.</summary>
    [ShellFact("command -v mosquitto_sub")]
    public async Task The_clients_of_Mosquitto_work_over_TCP_and_TLS_with_each_version_and_QoS()
    {
        using var shell = new Shell();
        var addresses = await StartNodeAsync(shell, "mqtt", "mqtts");
        var cases =
            from address in addresses.Select(address => new Uri(address))
            from version in new[] { "mqttv31", "mqttv311", "mqttv5" }
            from qos in Enumerable.Range(0, 3)
            select (Name: $"{address.Scheme}-{version}-{qos}", Qos: qos, Options:
                $"-h 127.0.0.1 -p {address.Port} -V {version} -q {qos} -u any -P $(cat token)"
                + (address.Scheme == "mqtts" ? " --cafile mqtt.crt" : ""));

        foreach (var (name, qos, options) in cases)
        {
            // The first message is retained, and its arrival shows that the subscription exists.
            var lines = await shell.RunAsync($$"""
                mosquitto_pub {{options}} -t {{name}}/first -m kept -r -q 1
                mosquitto_sub {{options}} -t '{{name}}/#' -C 2 -F '%t %q %r %p' | {
                    head -n 1
                    mosquitto_pub {{options}} -t '{{name}}/Hall 2.1' -m live
                    cat
                }
                """);
            Assert.Equal(
                [$"{name}/first {Math.Min(qos, 1)} 1 kept", $"{name}/Hall 2.1 {qos} 0 live"],
                lines);
        }

        var uptime = await shell.RunAsync(
            $"mosquitto_sub {cases.First().Options} -t '$SYS/broker/uptime' -C 1 -F '%r %p'");
        Assert.Matches(@"^1 \d+ seconds$", Assert.Single(uptime));
        Assert.Equal(["0"], await shell.RunAsync("kill $node; wait $node; echo $?"));
    }

    /// <summary>It exits if a connection ends without TLS's own notice.</summary>
    [ShellFact("command -v mosquitto_sub")]
    public async Task A_TLS_client_of_Mosquitto_reconnects_after_the_listener_has_closed_it()
    {
        using var shell = new Shell();
        var port = new Uri((await StartNodeAsync(shell, "mqtts"))[0]).Port;
        var options = $"-h 127.0.0.1 -p {port} -q 1 -u any -P $(cat token) --cafile mqtt.crt -t a";

        // The second publisher takes the subscriber's id.
        var lines = await shell.RunAsync($$"""
            mosquitto_pub {{options}} -m first -r
            mosquitto_sub {{options}} -i device -C 2 | {
                head -n 1
                mosquitto_pub {{options}} -i device -m second -r
                cat
            }
            """);

        Assert.Equal(2, lines.Count);
    }

    [MqttJsFact]
    public async Task MQTT_js_works_over_TCP_TLS_and_WebSocket_with_each_version()
    {
        using var shell = new Shell();
        var addresses = await StartNodeAsync(shell, "mqtt", "mqtts", "ws", "wss");

        var passed = await shell.RunAsync(
            $"node '{SourceTree.Root}/tests/Support/mqtt-js/exercise.cjs' mqtt.crt $(cat token) "
            + string.Join(' ', addresses));

        Assert.Equal(
            addresses.SelectMany(at => new[] { $"{at} 3", $"{at} 4", $"{at} 5" }), passed);
    }

    [Theory]
    [WithRelease(Builds.LastRelease)]
    public async Task Each_build_reads_the_tokens_that_the_other_has_created(string release)
    {
        using var shell = new Shell();

        var lines = await shell.RunAsync($"""
            {Command(release)} token create --name old --scope read --out old
            {Command(Builds.Current)} token create --name new --scope read,mqtt --out new \
                --mqtt-publish a
            {Command(Builds.Current)} token create --name gone --scope read --out gone
            {Command(Builds.Current)} token revoke gone
            {Command(release)} token list
            """);

        Assert.Contains(lines, line => line.StartsWith("new ", StringComparison.Ordinal));
        var file = new Server.TokenFile(Path.Combine(shell.Folder, "gossip-data", "api.tokens"));
        Assert.Equal(["old", "new"], file.Read().Select(token => token.Name));
    }

    private static string Command(string build) => $"dotnet '{Builds.FolderOf(build)}/gossip.dll'";

    /// <summary>Returns the addresses that the node prints.</summary>
    private static async Task<string[]> StartNodeAsync(Shell shell, params string[] schemes)
    {
        MqttRig.WriteCertificate(shell.Folder);
        shell.Enter($"""
            {Command(Builds.Current)} token create --scope mqtt --tokens tokens --out token \
                --mqtt-publish '#' --mqtt-subscribe '#'
            export GOSSIP_MQTT_CERTIFICATE=mqtt.crt GOSSIP_MQTT_CERTIFICATE_KEY=mqtt.key
            export GOSSIP_TIMES_STOP_TIMEOUT='1 m'
            {Command(Builds.Current)} seed --listen none --api 127.0.0.1:0 --tokens tokens \
                {string.Join(' ', schemes.Select(s => $"--mqtt {s}://127.0.0.1:0"))} & node=$!
            """);
        string[] addresses = [.. (await shell.ReadUntilAsync("ready"))
            .Select(line => line.Split(' ')).Where(words => words[0] == "mqtt").Select(w => w[^1])];
        Assert.Equal(schemes, addresses.Select(address => new Uri(address).Scheme));
        return addresses;
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class MqttJsFactAttribute : FactAttribute
    {
        public MqttJsFactAttribute() =>
            Skip = Directory.Exists($"{SourceTree.Root}/artifacts/mqtt-js/node_modules/mqtt")
                ? null
                : "MQTT.js is not installed. Run: .ci/mqtt-js";
    }
}
