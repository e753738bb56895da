using Gossip.Actors;
using Gossip.Mqtt;
using Gossip.Tests;

namespace Gossip.Host.Tests.Mqtt;

/// <summary>Checks what the MQTT package uses of the library, whose internals it can see.</summary>
[Slow]
public sealed class MqttPackageTests
{
    [Fact]
    public void It_uses_only_the_internal_types_in_the_folder_for_packages()
    {
        var library = typeof(GossipNode).Assembly;

        var namespaces = References.Of(typeof(MqttListener).Assembly, "Gossip.Mqtt")
            .Select(reference => reference.Split(" -> ")[1])
            .Intersect(library.GetTypes().Where(type => type.IsNotPublic).Select(NameOf))
            .Where(name => name.StartsWith("Gossip.", StringComparison.Ordinal))
            .Select(name => name[..name.LastIndexOf('.')]);

        Assert.Equal(["Gossip.Actors.Packages"], namespaces.Distinct());

        static string NameOf(Type type) => type.FullName!.Split('`')[0];
    }
}
