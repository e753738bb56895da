using Gossip.Actors;
using Gossip.Host.Configuration;

namespace Gossip.Host.Tests.Configuration;

/// <summary>The setting preset of the gossip command.</summary>
public sealed class PresetSettingTests
{
    [Theory]
    [InlineData(GossipPreset.Hub)]
    [InlineData(GossipPreset.Site)]
    public void It_has_the_values_of_the_library_unless_they_are_overridden(GossipPreset preset)
    {
        var environment = new Dictionary<string, string>
        {
            ["GOSSIP_CLUSTER"] = "true",
            ["GOSSIP_PRESET"] = $"{preset}",
        };

        var result = ConfigurationLayers.Read(NodeRole.Seed, null, environment, []).Checked();

        var expected = new Settings(
            NodeRole.Seed.Options with { Preset = preset, Cluster = true }, NodeRole.Seed.Api);
        Assert.All(Schema.Keys, key => Assert.Equal(key.Show(expected), key.Show(result.Settings)));
        Assert.Equal(result.Origins["gossip.preset"], result.Origins["gossip.admit-invited"]);
    }
}
