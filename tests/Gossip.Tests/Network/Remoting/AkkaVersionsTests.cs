using System.Reflection;
using System.Xml.Linq;
using Gossip.Actors;
using Gossip.Actors.Network.Remoting;

namespace Gossip.Tests.Remoting;

/// <summary>
/// The tests of this folder are compiled into two projects, so that the transport is tested with
/// the oldest and with the newest supported version of Akka.NET.
/// </summary>
public sealed class AkkaVersionsTests
{
    [Fact]
    public void The_tests_run_on_the_version_that_their_project_is_meant_for()
    {
        var set = typeof(AkkaVersionsTests).Assembly
            .GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(metadata => metadata.Key == "Dependencies").Value!;
        var expected = RangeOf(set).Trim('[', ']').Split(',')[0];

        Assert.All(AkkaVersions.Loaded, name => Assert.Equal(expected, name.Version!.ToString(3)));
    }

    [Fact]
    public void The_check_at_start_has_the_range_that_the_package_declares() => Assert.Equal(
        $"[{AkkaVersions.Oldest},{AkkaVersions.FirstUnsupported})", RangeOf("Oldest"));

    [Theory]
    [InlineData("1.5.72.0", false)]
    [InlineData("1.5.73.0", true)]
    [InlineData("1.5.120.0", true)]
    [InlineData("1.6.0.0", false)]
    [InlineData("2.0.0.0", false)]
    public void Only_versions_in_the_range_are_accepted(string version, bool isAccepted)
    {
        var thrown = Record.Exception(() => AkkaVersions.Check(
            [new("Akka, Version=1.5.75.0"), new($"Akka.Remote, Version={version}")]));

        Assert.Equal(isAccepted, thrown is null);
        if (!isAccepted)
        {
            var refusal = Assert.IsType<GossipException>(thrown);
            Assert.Equal("system-unfit", refusal.Code);
            Assert.Contains($"Akka.Remote {version}", refusal.Message, StringComparison.Ordinal);
        }
    }

    private static string RangeOf(string set) => XDocument
        .Parse(SourceTree.Read("Directory.Packages.props"))
        .Descendants("AkkaVersion")
        .Single(version => version.Parent!.Attribute("Condition")!.Value
            .Contains(set, StringComparison.Ordinal))
        .Value;
}
