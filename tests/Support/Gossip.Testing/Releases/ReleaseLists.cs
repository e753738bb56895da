namespace Gossip.Tests.Releases;

/// <summary>
/// Stores what each release wrote, as one sorted text file for each release and kind of item.
/// The script tests/Releases/ReleaseWriter/record writes the lists of a new release.
/// </summary>
internal sealed class ReleaseLists(string folder)
{
    /// <summary>The first release with lists of formats.</summary>
    public const string FirstWithFormats = "56e5b473";

    /// <summary>The first release with seats, recurring messages and direct requests.</summary>
    public const string FirstWithSeats = "cf43580c";

    /// <summary>Version 0.6.0.</summary>
    public const string LastRelease = "7d59997a";

    /// <summary>It has no GOSSIP_ prefix, because commands refuse unknown ones.</summary>
    public const string RecordVariable = "RECORD_RELEASE";

    public static ReleaseLists OfRepository { get; } =
        new(Path.Combine(SourceTree.Root, "tests/Gossip.Host.Tests/Compatibility/Releases"));

    public bool Has(string release, string kind) => File.Exists(PathOf(release, kind));

    public string[] Read(string release, string kind) => File.ReadAllLines(PathOf(release, kind));

    /// <summary>Returns the distinct items of all releases.</summary>
    public IReadOnlyList<string> ReadAll(string kind) =>
        [.. ReleasesWith(kind).SelectMany(release => Read(release, kind)).Distinct()];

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
        .. from release in ReleasesWith(kind)
           from item in Read(release, kind).Except(current)
           select $"{release}: {item}",
    ];

    private IEnumerable<string> ReleasesWith(string kind) =>
        from release in new DirectoryInfo(folder).EnumerateDirectories()
        where Has(release.Name, kind)
        select release.Name;

    private string PathOf(string release, string kind) =>
        Path.Combine(folder, release, $"{kind}.txt");
}
