using System.Reflection;
using Gossip.Actors;

namespace Gossip.NodeSimulation.Tests;

/// <summary>Checks what the packages use of the library, whose internals they can see.</summary>
[Slow]
public sealed class PackageTests
{
    [Theory]
    [InlineData("Gossip.Mqtt")]
    [InlineData("Gossip.EntityFrameworkCore")]
    [InlineData("Gossip.FusionCache")]
    public void A_package_uses_only_the_internal_types_in_the_folder_for_packages(string package)
    {
        var library = typeof(GossipNode).Assembly;

        var namespaces = References.Of(Assembly.Load(package), "Gossip")
            .Select(reference => reference.Split(" -> ")[1])
            .Intersect(library.GetTypes().Where(type => type.IsNotPublic).Select(NameOf))
            .Where(name => name.StartsWith("Gossip.", StringComparison.Ordinal))
            .Select(name => name[..name.LastIndexOf('.')]);

        Assert.Equal(["Gossip.Actors.Packages"], namespaces.Distinct());

        static string NameOf(Type type) => type.FullName!.Split('`')[0];
    }
}
