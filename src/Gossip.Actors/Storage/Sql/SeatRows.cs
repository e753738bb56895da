using System.Globalization;

namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// Marks the places in a statement that concern only one node's own rows, such as its
/// subscriptions. A mark is a comment, which a store of one node ignores. A store that several
/// seats share replaces each with SQL for the column <c>seat</c>.
/// </summary>
internal static class SeatRows
{
    /// <summary>Begins a list of columns.</summary>
    public const string Column = "/*seat,*/";

    /// <summary>Begins a list of values.</summary>
    public const string Value = "/*own,*/";

    /// <summary>Begins a condition.</summary>
    public const string And = "/*own and*/";

    /// <summary>Begins a condition for shared rows, whose <c>topic</c> the node must have.
    /// </summary>
    public const string InTopicAnd = "/*joined and*/";

    /// <summary>The table with the id, name, number and own incarnation of the node's topics.
    /// </summary>
    public const string Topics = "topics/*own*/";

    public static string Apply(string sql, long seat)
    {
        var id = seat.ToString(CultureInfo.InvariantCulture);

        // The offset keeps it a filter. As a join, it could make the planner begin with all rows of
        // the seat's topics.
        var isJoined = $"EXISTS(SELECT 1 FROM seat_topics j WHERE j.seat = {id} "
            + "AND j.number = topic LIMIT 1 OFFSET 0)";
        return sql
            .Replace(Column, "seat, ", StringComparison.Ordinal)
            .Replace(Value, $"{id}, ", StringComparison.Ordinal)
            .Replace(And, $"seat = {id} AND ", StringComparison.Ordinal)
            .Replace(InTopicAnd, $"{isJoined} AND ", StringComparison.Ordinal)
            .Replace(Topics, "seat_topics", StringComparison.Ordinal);
    }
}
