namespace Gossip.Actors.Storage.Sql;

/// <summary>Lets one statement take many rows.</summary>
internal static class SqlRowLists
{
    /// <summary>Each length is another statement to prepare and to keep, so there are few.
    /// </summary>
    private static readonly int[] Lengths = [64, 16, 4, 1];

    /// <summary>Splits rows into lists such as <c>(?1, ?2), (?3, ?4)</c>, with their values.
    /// </summary>
    public static IEnumerable<(string List, object?[] Values)> Of(IEnumerable<object?[]> rows)
    {
        for (var rest = rows.ToArray().AsMemory(); !rest.IsEmpty;)
        {
            var length = Lengths.First(length => length <= rest.Length);
            var some = rest[..length].ToArray();
            rest = rest[length..];
            yield return (Describe(length, some[0].Length), [.. some.SelectMany(row => row)]);
        }
    }

    private static string Describe(int rows, int columns)
    {
        var parameters = Enumerable.Range(1, rows * columns).Select(number => $"?{number}");
        return string.Join(
            ", ", parameters.Chunk(columns).Select(row => $"({string.Join(", ", row)})"));
    }
}
