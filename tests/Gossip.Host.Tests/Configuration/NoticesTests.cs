using System.Text.Json.Nodes;
using Gossip.Tests;

namespace Gossip.Host.Tests.Configuration;

/// <summary>Checks the notices that ship with the command. .ci/package checks the package.
/// </summary>
public sealed class NoticesTests
{
    [Fact]
    public void The_notices_name_every_library_that_the_command_contains()
    {
        var named = SourceTree.Read("src/Gossip.Host/THIRD-PARTY-NOTICES.txt")
            .Split(' ', ',', '\n');
        var file = Path.Combine(AppContext.BaseDirectory, "gossip.deps.json");
        var dependencies = JsonNode.Parse(File.ReadAllText(file))!;
        string[] libraries =
        [
            .. from library in dependencies["targets"]!.AsObject().Last().Value!.AsObject()
               where (string?)dependencies["libraries"]![library.Key]!["type"] == "package"
               where (library.Value!["runtime"] ?? library.Value["runtimeTargets"]) is not null
               select library.Key.Split('/')[0],
        ];

        Assert.Contains("Akka", libraries);
        Assert.Empty(libraries.Except(named));
    }
}
