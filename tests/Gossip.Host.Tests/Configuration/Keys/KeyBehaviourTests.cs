using Gossip.Host.Configuration;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Configuration.Keys;

/// <summary>
/// A key in a file, what it makes of the behaviour, and how one sees it: at the machine, the
/// socket or the node that acts on it, never at the options.
/// </summary>
internal sealed record KeyRow(
    string Key, string Value, string Expected, Func<Settings, Task<string>> ObserveAsync)
{
    /// <summary>Follows a value with which a node reaches beyond loopback.</summary>
    public const string Open = "gossip.members-only = off";

    public KeyRow(string key, string value, string expected, Func<Settings, string> observe)
        : this(key, value, expected, settings => Task.FromResult(observe(settings)))
    {
    }
}

/// <summary>Does every documented key change what a node does?</summary>
[Row("F1")]
[Slow]
public sealed class KeyBehaviourTests : IDisposable
{
    // A node that meets nobody by itself, on free ports.
    private static string Ground => $$"""
        gossip {
          network = {{RigDefaults.Network}}
          data-directory = null, listen = "127.0.0.1:0", api = "127.0.0.1:0"
          bootstrap = [], topics = [news]
        }

        """;

    private static readonly KeyRow[] Rows =
    [
        .. HubRows.All,
        .. MachineRows.All, .. NodeRows.All, .. ActorRows.All, .. EntityRows.All, .. TrustRows.All,
        .. GuestRows.All, .. ReputationRows.All, .. LimitRows.All, .. RetentionRows.All,
        .. MeshRows.All,
        .. DiscoveryRows.All,
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-keys-").FullName;

    public static TheoryData<string> Keys => [.. Rows.Select(row => row.Key)];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Seen with the key, as expected; and without it, otherwise.</summary>
    [Theory]
    [MemberData(nameof(Keys))]
    public async Task A_key_changes_what_a_node_does(string key)
    {
        var row = Rows.Single(r => r.Key == key);

        Assert.Equal(row.Expected, await row.ObserveAsync(Load($"gossip.{key} = {row.Value}")));
        Assert.NotEqual(row.Expected, await row.ObserveAsync(Load("")));
    }

    /// <summary>At once: most of them are about who waits, and how long.</summary>
    [Fact]
    public async Task Every_key_of_the_API_changes_what_a_caller_meets()
    {
        var without = Load("");
        var seen = await Task.WhenAll(HttpRows.In(_folder).Select(async row =>
        {
            var with = Load($"gossip.{row.Key} = {row.Value}");
            var (one, other) = (row.ObserveAsync(with), row.ObserveAsync(without));
            return (row.Key, row.Expected, With: await one, Without: await other);
        }));
        Assert.DoesNotContain(
            seen, row => row.With != row.Expected || row.Without == row.Expected);
    }

    [Fact]
    public void Every_key_has_a_row()
    {
        var missing = Schema.Keys.Select(key => key.Path)
            .Except(Rows.Concat(HttpRows.In(_folder)).Select(row => $"gossip.{row.Key}"))
            .Except(Mqtt.MqttKeyTests.Covered.Select(key => $"gossip.{key}"))
            .Except([CollectorKeyTests.Key, Commands.RecurringCommandTests.Key]).ToArray();
        Assert.True(missing.Length == 0,
            $"No test that these do anything: {string.Join(", ", missing)}");
    }

    internal static Settings Load(string folder, string line)
    {
        var file = Path.Combine(folder, "node.conf");
        File.WriteAllText(file, Ground + line);
        var settings = ConfigurationLayers
            .Read(NodeRole.Seed, file, new Dictionary<string, string>(), []).Checked().Settings;
        return settings with { Options = settings.Options with { AllowInMemory = true } };
    }

    private Settings Load(string line) => Load(_folder, line);
}
