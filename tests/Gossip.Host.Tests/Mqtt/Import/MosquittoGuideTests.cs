using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>Follows docs/mosquitto.md in a shell, on one machine and on free ports.</summary>
[Slow]
public sealed class MosquittoGuideTests
{
    [ShellFact(MosquittoShell.Probe)]
    [Row("G37")]
    public async Task A_device_keeps_its_address_and_password_and_can_use_a_second_node()
    {
        using var shell = new Shell();
        var steps = new Queue<string>(ReadSteps());
        await shell.RunAsync(Preparation(Ports.Find(6)));

        await shell.RunAsync(steps.Dequeue());
        shell.Enter(steps.Dequeue());
        await shell.ReadUntilAsync("ready");
        Assert.Contains(
            await shell.RunAsync(steps.Dequeue()),
            line => line.Contains("commands/pump-7", StringComparison.Ordinal));

        await shell.RunAsync("""
            sed "s/127.0.0.1:$real/127.0.0.1:$spare/" node.conf > trial.conf
            sed "s/127.0.0.1:$real/127.0.0.1:$second/" node.conf > second.conf
            """);
        shell.Enter(steps.Dequeue());
        await shell.ReadUntilAsync("ready");
        Assert.Equal(["open", "21"], await shell.RunAsync($"""
            cat > conf.d/gossip.conf << END{steps.Dequeue()}END
            systemctl restart mosquitto
            mosquitto_sub -p $spare $pump -t commands/pump-7 -C 1
            mosquitto_pub -p $spare $pump -t sensors/pump-7 -q 1 -r -m 21
            mosquitto_sub -p $real -u admin -P PASSWORD -t sensors/pump-7 -C 1
            """));

        shell.Enter(steps.Dequeue());
        await shell.ReadUntilAsync("ready");
        shell.Enter("mosquitto_sub -p $real $pump -i the-pump -t commands/pump-7 &");
        await shell.ReadUntilAsync("open");
        Assert.Contains(
            await shell.RunAsync(steps.Dequeue()),
            line => line.Contains("the-pump", StringComparison.Ordinal));

        shell.Enter(steps.Dequeue());
        await shell.ReadUntilAsync("ready");
        shell.Enter("mosquitto_pub -p $second -u admin -P PASSWORD -t commands/pump-7 -m shut");
        await shell.ReadUntilAsync("shut");
        Assert.Empty(steps);
    }

    private static IEnumerable<string> ReadSteps()
    {
        (string Old, string New)[] changes =
        [
            ("/etc/mosquitto/", ""),
            ("127.0.0.1:11883", "127.0.0.1:$spare"),
            ("127.0.0.1:1883", "127.0.0.1:$real"),
            ("node-1.example.org:11883", "127.0.0.1:$spare"),
            ("member --config node.conf", "member --config second.conf"),
            ("node-1.example.org:7700", "127.0.0.1:$peer1"),
            ("node-2.example.org:7700", "127.0.0.1:$peer2"),
        ];
        return changes
            .Aggregate(
                SourceTree.Read("docs/mosquitto.md"),
                (text, change) => text.Replace(change.Old, change.New, StringComparison.Ordinal))
            .Split("```").Where((_, i) => i % 2 == 1);
    }

    /// <summary>Starts a Mosquitto with a retained command for one device.</summary>
    private static string Preparation(int[] ports) => $$"""
        {{MosquittoShell.Service}}
        real={{ports[0]}} spare={{ports[1]}} second={{ports[2]}}
        peer1={{ports[3]}} peer2={{ports[4]}} pump='-u pump-7 -P PASSWORD'
        export GOSSIP_API=127.0.0.1:{{ports[5]}}
        gossip() {
            local run=(dotnet '{{AppContext.BaseDirectory}}gossip.dll' "$@")
            case $1 in
                seed) export GOSSIP_LISTEN=127.0.0.1:0 GOSSIP_MQTT_START_TIMEOUT='100 ms'
                    run+=(--api $GOSSIP_API) ;;
                member) export GOSSIP_MQTT_START_TIMEOUT='2 m'
                    run+=(--api 127.0.0.1:0) ;;
                *) "${run[@]}"; return ;;
            esac
            GOSSIP_TIMES_STOP_TIMEOUT='1 m' exec "${run[@]}"
        }
        umask 077
        mkdir conf.d
        touch passwords
        echo PASSWORD > admin.password
        for user in admin bridge pump-7; do mosquitto_passwd -b passwords $user PASSWORD; done
        printf '%s\n' 'user admin' 'topic #' 'topic read $SYS/#' 'user bridge' \
            'topic readwrite #' 'pattern write sensors/%u' 'pattern read commands/%u' > acl
        printf '%s\n' "user $(id -un)" 'sys_interval 1' 'include_dir conf.d' > mosquitto.conf
        printf '%s\n' "listener $real 127.0.0.1" 'password_file passwords' 'acl_file acl' \
            > conf.d/local.conf
        systemctl start mosquitto
        mosquitto_pub -p $real -u admin -P PASSWORD -t commands/pump-7 -q 1 -r -m open
        """;
}
