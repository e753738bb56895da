using System.Text.RegularExpressions;
using Gossip.Tests;

namespace Gossip.Mqtt.Tests;

/// <summary>
/// Checks the package against the layers in docs/internals/mqtt.md. To add a folder, add its name
/// to the picture there. Constants leave no trace in compiled code, so they do not count.
/// </summary>
[Slow]
public sealed partial class MqttLayerTests
{
    private const string Package = "src/Gossip.Mqtt/";
    private const string Namespace = "Gossip.Mqtt";

    private static readonly string Page = SourceTree.Read("docs/internals/mqtt.md");

    /// <summary>The line of the picture in which each folder stands; 0 is the top.</summary>
    private static readonly Dictionary<string, int> Layers = Layer().Matches(Page)
        .SelectMany((line, layer) => line.Groups[1].Captures.Select(name => (name.Value, layer)))
        .ToDictionary();

    /// <summary>The folder of each type. A subfolder counts as its parent.</summary>
    private static readonly Dictionary<string, string> Folders = (
        from file in SourceTree.CSharp
        where file.StartsWith(Package, StringComparison.Ordinal)
        let path = file[Package.Length..].Split('/')
        from type in SourceTree.TypesIn(SourceTree.Read(file))
        select (type, path.Length > 1 ? path[0] : "(root)")).Distinct().ToDictionary();

    private static readonly (string From, string To)[] Uses =
    [
        .. References.To(ReferencesOf(Namespace), Namespace)
            .Select(reference => reference.Split(" -> "))
            .Select(ends => (OuterTypeOf(ends[0]), OuterTypeOf(ends[1])))
            .Distinct(),
    ];

    private static readonly string[] Impure =
    [
        "System.Threading", "System.IO", "System.Net", "System.TimeProvider", "System.Environment",
        "System.Console", "System.Random", "System.Collections.Concurrent",
        "System.Diagnostics.Stopwatch", "System.DateTime.get_Now", "System.DateTime.get_UtcNow",
        "System.DateTimeOffset.get_Now", "System.DateTimeOffset.get_UtcNow",
        "Microsoft.Extensions.Logging", "Gossip.Actors.GossipNode", "Gossip.Actors.ILatestValues",
        "Gossip.Actors.Api.Packages.Clocks", "Gossip.Actors.Api.Packages.NodeRandom",
    ];

    /// <summary>The types with which records are encoded in memory.</summary>
    private static readonly string[] InMemory =
    [
        "System.IO.BinaryReader", "System.IO.BinaryWriter", "System.IO.MemoryStream",
        "System.IO.Stream", "System.IO.IOException", "System.IO.EndOfStreamException",
    ];

    [Fact]
    public void The_picture_shows_every_folder() =>
        Assert.Equal(Folders.Values.Distinct().Order(), Layers.Keys.Order());

    [Fact]
    public void A_folder_uses_only_lower_layers_and_the_listed_exceptions()
    {
        var listed =
            from exception in ListedException().Matches(Page)
            from used in exception.Groups[2].Captures
            select (From: exception.Groups[1].Value, To: used.Value);
        var upward = Uses.Where(use => Folders[use.From] != Folders[use.To]
            && Layers[Folders[use.From]] >= Layers[Folders[use.To]]);

        Assert.Empty(upward.Except(listed));
        Assert.Empty(listed.Except(upward));
    }

    [Fact]
    public void Only_the_listener_holds_all_parts() => Assert.Equal(
        [nameof(ListenerParts), nameof(MqttListener)],
        Uses.Where(use => use.To == nameof(ListenerParts)).Select(use => use.From).Order());

    [Fact]
    public void Sessions_have_no_IO_clocks_or_locks()
    {
        var impure = FindImpure("Sessions");

        Assert.NotEmpty(ReferencesOf($"{Namespace}.Sessions"));
        Assert.True(impure.Length == 0, string.Join('\n', impure));
    }

    [Theory]
    [InlineData("System.IO.Pipelines")]
    [InlineData("System.TimeProvider")]
    [InlineData("System.Threading.Lock")]
    public void The_scan_finds_what_it_forbids(string name) =>
        Assert.NotEmpty(References.To(FindImpure("Connections"), name));

    private static string[] FindImpure(string folder)
    {
        var references = ReferencesOf($"{Namespace}.{folder}");
        return [.. References.To(references, Impure).Except(References.To(references, InMemory))];
    }

    private static string[] ReferencesOf(string ns) =>
        References.Of(typeof(MqttListener).Assembly, ns);

    private static string OuterTypeOf(string member) =>
        member.Split('.', '+', '`').First(Folders.ContainsKey);

    [GeneratedRegex(@"^│ (?:([\w()]+) +)+│", RegexOptions.Multiline)]
    private static partial Regex Layer();

    [GeneratedRegex(@"`(\w+)` may use (?:`(\w+)`(?:, | and )?)+")]
    private static partial Regex ListedException();
}
