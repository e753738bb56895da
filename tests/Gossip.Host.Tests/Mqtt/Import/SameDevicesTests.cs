using System.Net.WebSockets;
using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt.Import;

/// <summary>Unusual devices and habits work after an import as they do with Mosquitto.</summary>
[Row("G37")]
[Slow]
public sealed class SameDevicesTests : IDisposable
{
    private const string Open = "allow_anonymous true";

    private readonly BothBrokers _both = new();

    [ShellFact(MosquittoShell.Probe)]
    public async Task Messages_behind_a_large_one_arrive_from_a_device_and_from_a_bridge()
    {
        await _both.StartAsync($"{Open};message_size_limit 8192");

        var received = await _both.CompareAsync($$"""
            send() { (head -c $2 /dev/zero | tr '\0' x; echo; echo $3) |
                mosquitto_pub -p $1 -t camera -q 1 -l; }
            receive() { mosquitto_sub -p $p0 -c -i reader -t camera -q 1 "$@"; }
            edge={{Ports.Find(1)[0]}}
            printf '%s\n' "listener $edge 127.0.0.1" '{{Open}}' 'connection edge' \
                "address 127.0.0.1:$p0" 'topic camera out 1' 'notification_topic up' > edge.conf
            /usr/sbin/mosquitto -c edge.conf 2> /dev/null & bridge=$!
            until [ "$(mosquitto_sub -p $p0 -t up -C 1)" = 1 ]; do sleep 0.1; done
            receive -E
            send $p0 9000 device
            send $edge 1200000 bridge
            receive -C 2
            kill $bridge; wait $bridge
            """);

        Assert.Equal(["device", "bridge"], received);
        await _both.WaitForLogAsync("packet-too-large");
    }

    [ShellFact(MosquittoShell.Probe)]
    public async Task Scripts_and_anonymous_WebSockets_of_any_origin_can_publish()
    {
        await _both.StartAsync(Open, $"{Open};protocol websockets;socket_domain ipv4");

        // The script sends all packets at once, and waits only for the end of its connection.
        var received = await _both.CompareAsync("""
            receive() { mosquitto_sub -p $p0 -c -i reader -t a -q 1 "$@"; }
            receive -E
            for n in 1 2 3; do
                exec 3<> /dev/tcp/127.0.0.1/$p0
                printf '\x10\x0d\0\4MQTT\4\2\0\0\0\1s\x32\6\0\1a\0\1%s\xe0\0' $n >&3
                cat <&3 > /dev/null
            done
            receive -C 3
            """);

        Assert.Equal(["1", "2", "3"], received);
        foreach (var ports in _both.Sides)
        {
            await ConnectFromAsync("null", ports[1]);
            await ConnectFromAsync("chrome-extension://abc", ports[1]);
            await ConnectFromAsync("http://broker.example.org:9001", ports[1]);
        }

        Assert.Contains("check-origin=false", _both.Notes, StringComparison.Ordinal);
    }

    [ShellFact(MosquittoShell.Probe)]
    public async Task Users_keep_their_rights_and_shared_subscriptions_and_SIGHUP_reloads()
    {
        await _both.Shell.RunAsync("""
            mosquitto_passwd -c -b users low secret
            printf 'topic open\nuser low\ntopic own/#\ntopic read\town/odd\n' > acl
            printf 'user admin\ntopic #\n' >> acl
            """);
        await _both.StartAsync($"{Open};password_file users;acl_file acl");
        await _both.Shell.RunAsync("mosquitto_passwd -b users admin secret");

        await _both.SendSighupAsync();

        var results = await _both.CompareAsync("""
            count_granted() { mosquitto_sub -p $p0 -P secret -c -q 1 -k 600 -E -d "$@" |
                sed -n 's/^Subscribed.*: //p' | grep -ow 1 | wc -l; }
            until mosquitto_pub -p $p0 -u admin -P secret -t own/note -q 1 -r -m readable; do
                sleep 0.1
            done
            count_granted -u low -i low $(printf -- '-t $share/g/own/%d ' $(seq 70))
            count_granted -u admin -i admin -t '$share/backend/orders/#'
            mosquitto_sub -p $p0 -u low -P secret -t own/note -C 1
            mosquitto_pub -p $p0 -u '' -P ignored -t open -q 1 -r -m anonymous
            mosquitto_sub -p $p0 -t open -C 1
            """);
        Assert.Equal(["70", "1", "readable", "anonymous"], results);
        Assert.Contains("acl, line 4: The access counts", _both.Notes, StringComparison.Ordinal);
        await _both.WaitForLogAsync("acl, line 4: The access counts");
    }

    [ShellFact(MosquittoShell.Probe)]
    public async Task A_password_file_at_its_limit_is_reloaded_within_a_small_heap()
    {
        _both.Variables = [$"DOTNET_GCHeapHardLimit={384 << 20:X}"];
        await _both.Shell.RunAsync("""
            mosquitto_passwd -c -b users first secret
            hash=$(cut -d: -f2 users)
            seq -f "device-%.0f:$hash" 520000 >> users
            """);
        await _both.StartAsync("password_file users");
        await _both.Shell.RunAsync("""echo "added:$hash" >> users""");

        await _both.SendSighupAsync();

        Assert.Equal(["hello"], await _both.CompareAsync("""
            until mosquitto_pub -p $p0 -u added -P secret -t a -q 1 -r -m hello; do sleep 0.5; done
            mosquitto_sub -p $p0 -u device-520000 -P secret -t a -C 1
            """));
    }

    public void Dispose() => _both.Dispose();

    private static async Task ConnectFromAsync(string origin, int port)
    {
        using var deadline = new CancellationTokenSource(GossipProcess.Deadline);
        using var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol("mqtt");
        socket.Options.SetRequestHeader("Origin", origin);
        await socket.ConnectAsync(new($"ws://127.0.0.1:{port}"), deadline.Token);
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        byte[] connect = [0x10, 12, 0, 4, .. "MQTT"u8, 4, 2, 0, 0, 0, 0];
        var answer = new byte[4];

        await stream.WriteAsync(connect, deadline.Token);
        await stream.ReadExactlyAsync(answer, deadline.Token);

        Assert.Equal([0x20, 2, 0, 0], answer);
    }
}
