using System.Security.Cryptography;
using System.Text;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>A listener with files in a folder, which it reloads only when a test says so.</summary>
internal sealed class AccessRig : IAsyncDisposable
{
    private Brokers? _brokers;

    public string Folder { get; } = Directory.CreateTempSubdirectory("gossip-access-").FullName;

    public LoggedWarnings Logs { get; } = new() { Level = LogLevel.Debug };

    public Brokers Brokers => _brokers!;

    public MqttListener Listener => Brokers[0];

    /// <summary>Returns a line of a password file. The password defaults to the user name.
    /// </summary>
    public static string LineOf(string user, string? password = null)
    {
        var salt = Encoding.UTF8.GetBytes(user.PadRight(12))[..12];
        var hash = SHA512.HashData([.. Encoding.UTF8.GetBytes(password ?? user), .. salt]);
        return $"{user}:$6${Convert.ToBase64String(salt)}${Convert.ToBase64String(hash)}\n";
    }

    public static MqttConnectPacket Connect(string id, string? user, string? password) => new()
    {
        ClientId = id,
        CleanSession = true,
        Username = user,
        Password = password is null ? null : Encoding.UTF8.GetBytes(password),
    };

    public string Write(string name, string text)
    {
        var path = Path.Combine(Folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    public async Task StartAsync(MqttOptions options) => _brokers = await Brokers.StartAsync(
        1, options with { ReloadInterval = TimeSpan.FromDays(1) }, logs: Logs);

    public void Reload(int looks = 2)
    {
        for (var look = 0; look < looks; look++)
        {
            Listener.Parts.Access.Reload();
        }
    }

    public Task<RawClient> UserAsync(string user) => Brokers.ConnectAsync(0, "id", connect =>
    {
        connect.Username = user;
        connect.Password = Encoding.UTF8.GetBytes(user);
    });

    /// <summary>Returns the reason code of CONNACK.</summary>
    public async Task<int> TryAsync(string? user, string? password, int address = 0)
    {
        using var client = await RawClient.OpenAsync(Listener.Addresses[address]);
        await client.SendAsync(Connect("try", user, password));
        return (int)(await client.ExpectAsync<MqttConnAckPacket>()).ReasonCode;
    }

    public async ValueTask DisposeAsync()
    {
        await (_brokers?.DisposeAsync() ?? default);
        Logs.Dispose();
        Directory.Delete(Folder, recursive: true);
    }
}
