namespace Gossip.Actors.Api.Contracts;

/// <summary>Tells where the reader of a pattern can start.</summary>
internal static class PatternStart
{
    public const string Refusal =
        "A pattern cannot start at a cursor or a position, because these belong to one topic. Use "
        + "a named subscription or a consumer group to keep the progress.";

    public static bool IsPossible(StartAt start) =>
        start is not (StartAt.AfterCursor or StartAt.AfterPosition or StartAt.AtOffset);

    /// <exception cref="ArgumentException">The start is a place in one topic.</exception>
    public static void Check(StartAt start)
    {
        if (!IsPossible(start))
        {
            throw new ArgumentException(Refusal);
        }
    }
}
