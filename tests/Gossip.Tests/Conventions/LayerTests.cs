using System.Text.RegularExpressions;
using Gossip.Actors.Protocol;

namespace Gossip.Tests;

/// <summary>
/// Checks the library against the layers and the exceptions in docs/internals/architecture.md.
/// Constants leave no trace in compiled code, so they do not count.
/// </summary>
[Slow]
public sealed partial class LayerTests
{
    private const string Page = "docs/internals/architecture.md";
    private const string ProtocolRecord =
        "tests/Gossip.Tests/Conventions/protocol-dependencies.txt";

    private const string Library = "src/Gossip.Actors/";
    private const string Namespace = "Gossip.Actors";
    private const string Root = "(root)";

    private static readonly string[][] Lines =
    [
        .. from line in Picture().Match(SourceTree.Read(Page)).Groups[1].Value.Split('\n')
           where line.Contains('│', StringComparison.Ordinal)
           select line.Split('│')[1].Split(' ', StringSplitOptions.RemoveEmptyEntries),
    ];

    /// <summary>The folders of the picture. Each may use those after it.</summary>
    private static readonly List<string> Layers = [.. Lines.SelectMany(line => line)];

    private static readonly MatchCollection Exceptions =
        ExceptionRow().Matches(SourceTree.Read(Page));

    /// <summary>By full name, each type that the library's sources declare.</summary>
    private static readonly Dictionary<string, Place> Types = (
            from file in SourceTree.CSharp
            where file.StartsWith(Library, StringComparison.Ordinal)
            let text = SourceTree.Read(file)
            from type in SourceTree.TypesIn(text)
            select (
                Name: $"{SourceTree.NamespaceOf(text)}.{type}",
                Place: new Place(file[Library.Length..file.LastIndexOf('/')], type)))
        .DistinctBy(type => type.Name).ToDictionary();

    private static readonly (Place From, Place To)[] Uses =
    [
        .. References.Of(typeof(IStateMachine).Assembly, Namespace)
            .Select(reference => reference.Split(" -> "))
            .Where(ends => ends[1].StartsWith(Namespace + ".", StringComparison.Ordinal))
            .Select(ends => (PlaceOf(ends[0]), PlaceOf(ends[1])))
            .Distinct(),
    ];

    [Fact]
    public void The_picture_is_small_and_shows_every_folder()
    {
        Assert.InRange(Lines.Length, 1, 10);
        Assert.InRange(Exceptions.Count, 1, 3);
        Assert.Equal(
            Types.Values.Select(type => type.Layer).Distinct().Order(StringComparer.Ordinal),
            Layers.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_folder_uses_only_lower_layers_and_the_listed_exceptions()
    {
        (string From, string To)[] exceptions =
        [
            .. from row in Exceptions
               from used in Name().Matches(row.Groups["uses"].Value)
               select (row.Groups["folder"].Value, used.Groups[1].Value),
        ];
        var upward = Uses
            .Where(use => Layers.IndexOf(use.From.Layer) > Layers.IndexOf(use.To.Layer)).ToArray();

        string[] differences =
        [
            .. upward.Where(use => !exceptions.Any(e => Allows(e, use))).Select(use =>
                $"{use.From} uses {use.To}, which is not in a lower layer of {Page}"),
            .. exceptions.Where(e => !upward.Any(use => Allows(e, use))).Select(e =>
                $"{e.From} does not need the exception for {e.To}: remove it from {Page}"),
        ];
        Assert.True(differences.Length == 0, string.Join('\n', differences));

        static bool Allows((string From, string To) exception, (Place From, Place To) use) =>
            exception.From == use.From.Layer
            && (exception.To == use.To.Type || exception.To == use.To.Layer + "/");
    }

    /// <summary>No exception in the table can allow this.</summary>
    [Fact]
    public void Only_the_API_hosting_and_the_list_name_a_feature() => Assert.Empty(
        from use in Uses
        where use.To.Layer == "Features" && use.From.Layer is not ("Features" or "Api" or "Hosting")
        select $"{use.From} uses {use.To}");

    [Fact]
    public void Features_use_each_other_in_no_cycle()
    {
        var uses = UsesAmongSubfolders("Features").Where(use => use.From != Root).ToList();

        // What remains when the features that nothing uses are removed, again and again.
        while (uses.RemoveAll(use => !uses.Exists(other => other.To == use.From)
            || !uses.Exists(other => other.From == use.To)) > 0)
        {
        }

        Assert.True(uses.Count == 0, string.Join('\n', uses.Select(use => use.Example)));
    }

    /// <summary>
    /// The subfolders of Protocol depend on each other in a cycle. The file records how, so that a
    /// new dependency is a decision, and one that is gone cannot return unnoticed.
    /// </summary>
    [Fact]
    public void The_subfolders_of_the_protocol_use_each_other_as_recorded()
    {
        var used = UsesAmongSubfolders("Protocol").ToList();
        var recorded = (
            from line in SourceTree.Read(ProtocolRecord).Split('\n')
            where line.Length > 0 && line[0] != '#'
            let sides = line.Split(':', StringSplitOptions.TrimEntries)
            from to in sides[1].Split(' ')
            select (From: sides[0], To: to)).ToList();

        string[] differences =
        [
            .. used.ExceptBy(recorded, use => (use.From, use.To)).Select(use =>
                $"{use.From}: {use.To} is new ({use.Example}). Avoid it, or add it to "
                + ProtocolRecord),
            .. recorded.Except(used.Select(use => (use.From, use.To))).Select(use =>
                $"{use.From}: {use.To} is gone. Remove it from {ProtocolRecord}"),
        ];
        Assert.True(differences.Length == 0, string.Join('\n', differences));
    }

    [Fact]
    public void NodeCore_is_no_service_locator() => Assert.Equal(
        ["GossipNode", "NodeCore", "NodeFeatures"],
        Uses.Where(use => use.To.Type == "NodeCore").Select(use => use.From.Type)
            .Order(StringComparer.Ordinal));

    /// <summary>What status commands show may change without changing what the node does.</summary>
    [Fact]
    public void Only_reports_read_what_people_see() => Assert.Equal(
        ["GossipNode", "KeyRotationProcess", "NodeReadModel", "PeerAdministration"],
        References.Of(typeof(IStateMachine).Assembly, Namespace)
            .Where(reference => ReadOfStatus().IsMatch(reference))
            .Select(reference => PlaceOf(reference.Split(" -> ")[0]))
            .Where(reader => reader.Folder is not ("Node/Status" or "Features/Tracing"
                or "Features/Metrics" or "Features/Growth"))
            .Select(reader => reader.Type)
            .Distinct()
            .Order(StringComparer.Ordinal));

    private static IEnumerable<(string From, string To, string Example)> UsesAmongSubfolders(
        string folder) => Uses
        .Where(use => use.From.Layer == folder && use.To.Layer == folder)
        .Select(use =>
            (From: use.From.Subfolder, To: use.To.Subfolder, $"{use.From} uses {use.To}"))
        .Where(use => use.From != use.To).DistinctBy(use => (use.From, use.To));

    /// <summary>The outermost type of a member or a type of the library.</summary>
    private static Place PlaceOf(string member)
    {
        var names = member.Split('.', '+', '`');
        for (var count = names.Length; count > 2; count--)
        {
            if (Types.TryGetValue(string.Join('.', names.Take(count)), out var place))
            {
                return place;
            }
        }

        // The compiler of gossip.proto has made it, or it is local to a generated file.
        return new("Protocol/Wire", names[^1]);
    }

    [GeneratedRegex(@"^## Layers of the library$.*?^```\n(.*?)^```",
        RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Picture();

    [GeneratedRegex(@"^\| `(?<folder>[\w/]+)` \| may use (?<uses>[^|]*)\|", RegexOptions.Multiline)]
    private static partial Regex ExceptionRow();

    [GeneratedRegex(@"> .*\.NodeReadModel\.(get_|Latest)")]
    private static partial Regex ReadOfStatus();

    [GeneratedRegex(@"`([\w/]+)`")]
    private static partial Regex Name();

    private sealed record Place(string Folder, string Type)
    {
        /// <summary>The innermost folder of the picture that contains the type.</summary>
        public string Layer => Layers
            .Where(layer => $"{Folder}/".StartsWith($"{layer}/", StringComparison.Ordinal))
            .MaxBy(layer => layer.Length) ?? Folder;

        public string Subfolder => Folder.Split('/') is [_, var name, ..] ? name : Root;

        public override string ToString() => $"{Type} in {Folder}";
    }
}
