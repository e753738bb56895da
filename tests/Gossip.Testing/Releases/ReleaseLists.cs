namespace Gossip.Tests.Releases;

/// <summary>
/// Stores what each release offered, as one sorted text file for each release and kind of item.
/// To record a new release, run this command at its commit and commit the new folder:
/// <code>
/// RECORD_RELEASE=COMMIT dotnet test GossipActors.sln --filter ReleasedSurfaceTests
/// </code>
/// </summary>
internal sealed class ReleaseLists(string folder)
{
    public const string FirstRelease = "50a6274";

    /// <summary>It has no GOSSIP_ prefix, because commands refuse unknown ones.</summary>
    public const string RecordVariable = "RECORD_RELEASE";

    public static ReleaseLists OfRepository { get; } =
        new(Path.Combine(SourceTree.Root, "tests/Gossip.Host.Tests/Compatibility/Releases"));

    public string[] Read(string release, string kind) => File.ReadAllLines(PathOf(release, kind));

    /// <exception cref="IOException">The list exists. A list is never overwritten.</exception>
    public void Record(string release, string kind, IEnumerable<string> items)
    {
        Directory.CreateDirectory(Path.Combine(folder, release));
        using var file = new StreamWriter(File.Open(PathOf(release, kind), FileMode.CreateNew));
        foreach (var item in items.Distinct().Order(StringComparer.Ordinal))
        {
            file.Write($"{item}\n");
        }
    }

    /// <summary>Returns the items of all releases that are not among the current ones.</summary>
    public IReadOnlyList<string> Missing(string kind, IReadOnlyCollection<string> current) =>
    [
        .. from release in new DirectoryInfo(folder).EnumerateDirectories()
           where File.Exists(PathOf(release.Name, kind))
           from item in Read(release.Name, kind).Except(current)
           select $"{release.Name}: {item}",
    ];

    private string PathOf(string release, string kind) =>
        Path.Combine(folder, release, $"{kind}.txt");
}
