using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

/// <summary>Which clients may open a WebSocket from a foreign origin.</summary>
[Row("G37")]
[Slow]
public sealed class OriginTests
{
    [Fact]
    public async Task Only_a_verified_password_or_the_setting_of_the_address_admits_any_origin()
    {
        using var server = TestAuthority.Issue(null, "CN=localhost");
        await using var rig = new AccessRig();
        await rig.StartAsync(Brokers.Defaults with
        {
            Listen = ["wss://127.0.0.1:0", "wss://127.0.0.1:0?check-origin=false"],
            Tls = () => new() { ServerCertificate = server },
            AllowAnonymous = true,
            PasswordFile = rig.Write("users", AccessRig.LineOf("ann")),
        });

        Assert.Equal(0x87, await ConnectAsync(0, null, null));
        Assert.Equal(0x87, await ConnectAsync(0, "", "unchecked"));
        Assert.Equal(0, await ConnectAsync(0, "ann", "ann"));
        Assert.Equal(0, await ConnectAsync(1, null, null));
        Assert.Equal(0, await ConnectAsync(1, "", "unchecked"));
        Assert.Equal(0x86, await ConnectAsync(1, "ann", "wrong"));
        Assert.Single(rig.Logs.With("Any web page can use"));

        async Task<int> ConnectAsync(int address, string? user, string? password)
        {
            using var page = new TlsDevice(server) { Origin = "null" };
            return await page.ConnectAsync(rig.Listener.Addresses[address], user, password);
        }
    }
}
