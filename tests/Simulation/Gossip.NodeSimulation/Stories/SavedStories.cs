namespace Gossip.NodeSimulation;

/// <summary>The stories in the folder Saved, each of which is a test.</summary>
internal static class SavedStories
{
    private static readonly Lazy<KnownFault[]> KnownFaults =
        new(() => [.. Names.SelectMany(name => Read(name).Expected)]);

    public static IEnumerable<string> Names =>
        typeof(SavedStories).Assembly.GetManifestResourceNames().Order(StringComparer.Ordinal);

    public static Story Read(string name)
    {
        var stream = typeof(SavedStories).Assembly.GetManifestResourceStream(name);
        using var reader = new StreamReader(stream!);
        return StoryFormat.Parse(reader.ReadToEnd());
    }

    /// <summary>Returns the findings of a run that no known fault explains.</summary>
    public static List<Finding> FindUnexpected(Outcome outcome) =>
    [
        .. outcome.Findings.Where(
            finding => !KnownFaults.Value.Any(known => known.Explains(finding))),
    ];
}
