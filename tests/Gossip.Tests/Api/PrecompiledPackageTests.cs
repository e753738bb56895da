using System.Runtime.InteropServices;
using System.Text.Json.Nodes;

namespace Gossip.Tests.Library;

[Row("G56")]
public sealed class PrecompiledPackageTests
{
    /// <summary>NuGet gives a system the files of each system that it imports.</summary>
    [Fact]
    public void The_manual_names_each_system_that_gets_the_precompiled_library()
    {
        var sdks = Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../../sdk");
        var graph = Directory.GetDirectories(sdks)
            .Select(sdk => Path.Combine(sdk, "PortableRuntimeIdentifierGraph.json"))
            .First(File.Exists);

        var systems = JsonNode.Parse(File.ReadAllText(graph))!["runtimes"]!.AsObject()
            .Where(system =>
                system.Value!["#import"]!.AsArray().GetValues<string>().Contains("linux-x64"))
            .Select(system => system.Key).ToList();

        Assert.Contains("linux-musl-x64", systems);
        var manual = SourceTree.Read("docs/reference/installing.md");
        Assert.All(systems, name => Assert.Contains($"`{name}`", manual, StringComparison.Ordinal));
    }
}
