using System.Text.RegularExpressions;
using Gossip.Actors.Protocol;

namespace Gossip.Tests;

/// <summary>
/// Checks the library against the layers and the exceptions in docs/internals/architecture.md. To
/// add a folder, add its name to the picture of the layers there. Constants leave no trace in
/// compiled code, so they do not count.
/// </summary>
[Slow]
public sealed partial class LayerTests
{
    private const string Page = "docs/internals/architecture.md";
    private const string ProtocolRecord = "tests/Gossip.Tests/protocol-dependencies.txt";
    private const string Library = "src/Gossip.Actors/";
    private const string Namespace = "Gossip.Actors";
    private const string Root = "(root)";
    private const string AnyFolder = "Any folder";

    /// <summary>The line of the picture in which each folder stands; 0 is the top.</summary>
    private static readonly Dictionary<string, int> Layers = Picture()
        .Match(SourceTree.Read(Page)).Groups[1].Value.Split('\n')
        .SelectMany((line, layer) => line.Split('│') is [_, var folders, ..]
            ? folders.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(f => (f, layer))
            : [])
        .ToDictionary();

    /// <summary>By full name, the folder of each type that the library's sources declare.</summary>
    private static readonly Dictionary<string, string> Folders = SourceTree.CSharp
        .Where(f => f.StartsWith(Library, StringComparison.Ordinal))
        .SelectMany(f => TypesIn(f).Select(type => (Type: type, Folder: FolderOfFile(f))))
        .DistinctBy(t => t.Type)
        .ToDictionary(t => t.Type, t => t.Folder);

    private static readonly (Place From, Place To)[] Uses =
    [
        .. References.Of(typeof(IStateMachine).Assembly, Namespace)
            .Select(reference => reference.Split(" -> "))
            .Where(ends => ends[1].StartsWith(Namespace + ".", StringComparison.Ordinal))
            .Select(ends => (PlaceOf(ends[0]), PlaceOf(ends[1])))
            .Distinct(),
    ];

    [Fact]
    public void The_picture_shows_every_folder() => Assert.Equal(
        Folders.Values.Distinct().Order(StringComparer.Ordinal),
        Layers.Keys.Order(StringComparer.Ordinal));

    [Fact]
    public void A_folder_uses_only_lower_layers_and_the_listed_exceptions()
    {
        (string From, string To)[] exceptions =
        [
            .. from row in ExceptionRow().Matches(SourceTree.Read(Page))
               from used in Name().Matches(row.Groups["uses"].Value)
               select (row.Groups["folder"].Value.Trim('`'), used.Groups[1].Value),
        ];
        var upward = Uses
            .Where(use => use.From.Folder != use.To.Folder
                && Layers.GetValueOrDefault(use.From.Folder)
                    >= Layers.GetValueOrDefault(use.To.Folder, int.MaxValue))
            .ToArray();

        string[] differences =
        [
            .. upward.Where(use => !exceptions.Any(e => Allows(e, use))).Select(use =>
                $"{use.From} uses {use.To}, which is not in a lower layer of {Page}"),
            .. exceptions.Where(e => !upward.Any(use => Allows(e, use))).Select(e =>
                $"{e.From} does not need the exception for {e.To}: remove it from {Page}"),
        ];
        Assert.True(differences.Length == 0, string.Join('\n', differences));

        static bool Allows((string From, string To) exception, (Place From, Place To) use) =>
            (exception.From == AnyFolder || exception.From == use.From.Folder)
            && (exception.To == use.To.Type || exception.To == use.To.Folder + "/");
    }

    /// <summary>
    /// The subfolders of Protocol depend on each other in a cycle. The file records how, so that a
    /// new dependency is a decision, and one that is gone cannot return unnoticed.
    /// </summary>
    [Fact]
    public void The_subfolders_of_the_protocol_use_each_other_as_recorded()
    {
        var subfolders = SourceTree.CSharp
            .Where(file => file.StartsWith($"{Library}Protocol/", StringComparison.Ordinal))
            .SelectMany(file => SourceTree.TypesIn(SourceTree.Read(file)), (file, type) => (
                Place: new Place("Protocol", type),
                Folder: file.Split('/') is [_, _, _, var folder, _, ..] ? folder : Root))
            .DistinctBy(type => type.Place).ToDictionary(type => type.Place, type => type.Folder);
        var used = Uses.Where(use => subfolders.ContainsKey(use.From))
            .Where(use => subfolders.ContainsKey(use.To))
            .Select(use => (From: subfolders[use.From], To: subfolders[use.To], Example: use))
            .Where(use => use.From != use.To).DistinctBy(use => (use.From, use.To)).ToList();
        var recorded = (
            from line in SourceTree.Read(ProtocolRecord).Split('\n')
            where line.Length > 0 && line[0] != '#'
            let sides = line.Split(':', StringSplitOptions.TrimEntries)
            from to in sides[1].Split(' ')
            select (From: sides[0], To: to)).ToList();

        string[] differences =
        [
            .. used.ExceptBy(recorded, use => (use.From, use.To)).Select(use =>
                $"{use.From}: {use.To} is new ({use.Example.From.Type} uses "
                + $"{use.Example.To.Type}). Avoid it, or add it to {ProtocolRecord}"),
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
            .Where(reader => reader.Folder is not ("Runtime/Status" or "Features/Tracing"))
            .Select(reader => reader.Type)
            .Distinct()
            .Order(StringComparer.Ordinal));

    /// <summary>The outermost type of a member or a type of the library.</summary>
    private static Place PlaceOf(string member)
    {
        var names = member.Split('.', '+', '`');
        for (var count = names.Length; count > 2; count--)
        {
            if (Folders.TryGetValue(string.Join('.', names.Take(count)), out var folder))
            {
                return new(folder, names[count - 1]);
            }
        }

        return new(names[2], names[^1]); // Made by the compiler of gossip.proto.
    }

    /// <summary>A subfolder counts as its parent, unless that is Runtime, Features or Messaging.
    /// </summary>
    private static string FolderOfFile(string file) => file[Library.Length..].Split('/') switch
    {
        ["Runtime", "Messaging", var folder, _, ..] => $"Runtime/Messaging/{folder}",
        [("Runtime" or "Features") and var parent, var folder, _, ..] => $"{parent}/{folder}",
        [var folder, _, ..] => folder,
        _ => Root,
    };

    private static IEnumerable<string> TypesIn(string file)
    {
        var text = SourceTree.Read(file);
        var ns = NamespaceLine().Match(text).Groups[1].Value;
        return SourceTree.TypesIn(text).Select(type => $"{ns}.{type}");
    }

    [GeneratedRegex(@"^## Layers of the library$.*?^```\n(.*?)^```",
        RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Picture();

    [GeneratedRegex(@"^\| (?<folder>`[\w/()]+`|Any folder) \| may use (?<uses>[^|]*)\|",
        RegexOptions.Multiline)]
    private static partial Regex ExceptionRow();

    [GeneratedRegex(@"> .*\.NodeReadModel\.(get_|Latest)")]
    private static partial Regex ReadOfStatus();

    [GeneratedRegex(@"`([\w/]+)`")]
    private static partial Regex Name();

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex NamespaceLine();

    private sealed record Place(string Folder, string Type)
    {
        public override string ToString() => $"{Type} in {Folder}";
    }
}
