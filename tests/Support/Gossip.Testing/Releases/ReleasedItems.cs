namespace Gossip.Tests.Releases;

/// <summary>Compares what the current build writes with the lists of the releases.</summary>
internal static class ReleasedItems
{
    /// <summary>Records a missing list first if <see cref="ReleaseLists.RecordVariable"/> is set.
    /// </summary>
    /// <param name="kind">The name of the lists.</param>
    /// <param name="surface">The current items.</param>
    /// <param name="since">The first release that has a list of this kind.</param>
    public static void AssertNoneIsMissing(string kind, IEnumerable<string> surface, string since)
    {
        string[] current = [.. surface];
        var lists = ReleaseLists.OfRepository;
        if (Environment.GetEnvironmentVariable(ReleaseLists.RecordVariable) is { Length: > 0 } name
            && !lists.Has(name, kind))
        {
            lists.Record(name, kind, current);
        }

        if (lists.Read(since, kind).Length == 0)
        {
            throw new InvalidOperationException($"The list '{kind}' of {since} is empty.");
        }

        if (lists.Missing(kind, current) is [_, ..] missing)
        {
            throw new InvalidOperationException(
                "Stored data or peers may have these items of a release, which no longer exist. "
                + $"Restore them; do not edit the release's list.\n{string.Join('\n', missing)}");
        }
    }
}
