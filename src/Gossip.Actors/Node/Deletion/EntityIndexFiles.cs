namespace Gossip.Actors.Node.Deletion;

/// <summary>Names the files in which entity classes index the events of a topic.</summary>
internal static class EntityIndexFiles
{
    public static string PathOf(string directory, TopicId topic, string type) =>
        Path.Combine(Path.GetFullPath(directory), $"{PrefixOf(topic)}{type}.db");

    /// <summary>The files of all classes of a topic, with their write-ahead logs.</summary>
    public static string[] Of(string? directory, TopicId topic) =>
        directory is null ? [] : Directory.GetFiles(directory, $"{PrefixOf(topic)}*");

    private static string PrefixOf(TopicId topic) => $"entities-{topic.Hash.ToString()[..16]}-";
}
