using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>The bytes that Mosquitto 2.0.11 accepts and refuses from a client of MQTT 3.1.
/// </summary>
[Slow]
public sealed class Version31Tests
{
    private const string Name = "0006 4D5149736470";

    [Fact]
    public async Task Unused_bits_and_missing_credentials_are_accepted()
    {
        List<string> seen = [];
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            Authenticate = (client, _) =>
            {
                seen.Add($"{client.ClientId.Length} {client.UserName} {client.Password.Length}");
                return new(new MqttAccess("ann"));
            },
        });
        string[] connects =
        [
            $"12 0F {Name} 03 03 0000 0001 61", // reserved bits
            $"10 0F {Name} 03 2A 0000 0001 61", // options of a will without a will
            $"10 0F {Name} 03 C2 0000 0001 61", // two flags without their fields
            $"10 12 {Name} 03 C2 0000 0001 61 0001 75", // a flag without the password
            $"10 1B {Name} 03 C6 0000 0001 61 0001 77 0001 78 0001 75 0001 70", // all fields
            $"10 36 {Name} 03 02 0000 0028 {new string('6', 80)}", // an id beyond 23 bytes
        ];

        foreach (var connect in connects)
        {
            var client = await SendAsync(brokers, connect);
            Assert.Equal(0, (int)(await client.ExpectAsync<MqttConnAckPacket>()).ReturnCode);
        }

        Assert.Equal(["1  0", "1  0", "1  0", "1 u 0", "1 u 1", "40  0"], seen);
    }

    [Theory]
    [InlineData($"10 0E {Name} 03 02 0000 0000", 2)] // no id
    [InlineData($"10 0F {Name} 04 02 0000 0001 61", 1)] // the level of 3.1.1
    [InlineData($"10 12 {Name} 03 42 0000 0001 61 0001 70", null)] // only a password
    [InlineData("12 0D 0004 4D515454 04 02 0000 0001 61", null)] // a reserved bit in 3.1.1
    [InlineData("10 0D 0004 4D515454 84 82 0000 0001 61", null)] // a missing user in 3.1.1
    public async Task A_wrong_CONNECT_is_refused(string connect, int? code)
    {
        await using var brokers = await Brokers.StartAsync(1);
        var client = await SendAsync(brokers, connect);
        Assert.Equal(code, (int?)((MqttConnAckPacket?)await client.ReadAsync())?.ReturnCode);
    }

    [Fact]
    public async Task A_session_resumes_without_the_flag_and_packets_may_be_marked_as_repeats()
    {
        const string Connect = $"10 0F {Name} 03 00 0000 0001 61";
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            Authenticate = (_, _) => new(new MqttAccess("") { Subscribe = new() { Deny = ["c"] } }),
        });
        var first = await SendAsync(brokers, Connect + "8A 0A 0001 0001 62 01 0001 63 01");
        await first.ExpectAsync<MqttConnAckPacket>();
        var codes = (await first.ExpectAsync<MqttSubAckPacket>()).ReasonCodes;
        Assert.Equal([1, 0x80], codes.Select(code => (int)code));
        await first.DisconnectAsync();
        await brokers.PublishAsync(0, "b", "waited");

        var second = await SendAsync(brokers, Connect);
        Assert.False((await second.ExpectAsync<MqttConnAckPacket>()).IsSessionPresent);
        await second.ExpectTextsAsync("waited");
        await second.SendBytesAsync(BytesOf("38 04 0001 62 78"));
        await second.ExpectTextsAsync("x");
        await second.SendBytesAsync(BytesOf("6A 02 0001  AA 05 0002 0001 62"));
        await second.ExpectAsync<MqttPubCompPacket>();
        await second.ExpectAsync<MqttUnsubAckPacket>();
    }

    private static byte[] BytesOf(string hex) => Convert.FromHexString(string.Concat(hex.Split()));

    private static async Task<RawClient> SendAsync(Brokers brokers, string hex)
    {
        var client = await brokers.OpenAsync(0, isVersion5: false);
        await client.SendBytesAsync(BytesOf(hex));
        return client;
    }
}
