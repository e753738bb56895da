namespace Gossip.Actors.Storage.Sql;

/// <summary>
/// What a store does when it may lack commits that it once acknowledged: it gives up every number
/// that those commits may have used.
/// </summary>
internal static class StoreLoss
{
    /// <summary>The reason for an empty store of a node that may have run before.</summary>
    public const string IsEmpty = "it is empty although the node's key is not new, which is "
        + "expected at the first start with a key that was created elsewhere";

    /// <summary>Ends the own logs and skips positions. Call it in a transaction.</summary>
    public static void Assume(SqlSession session, TimeProvider time)
    {
        session.Run("UPDATE topics SET own_incarnation = NULL");
        SqlPositionGaps.Add(session, time);
    }

    public static string Describe(string store, string why) =>
        $"The store '{store}' may lack recent writes: {why}.";
}
