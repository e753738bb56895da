namespace Gossip.Actors;

/// <summary>What a node has erased of a partition key.</summary>
/// <param name="Topic">The full name of the topic.</param>
/// <param name="Messages">The number of messages in the topic.</param>
/// <param name="DelayedMessages">
/// The number of delayed messages, whether they were still waiting or not, and of messages that an
/// outbox had not published.
/// </param>
/// <param name="DeadLetters">The number of dead letters of the topic's consumers.</param>
public sealed record KeyErasure(string Topic, int Messages, int DelayedMessages, int DeadLetters)
{
    /// <summary>Lists the numbers in words.</summary>
    public override string ToString() =>
        $"{Count(Messages, "message")}, {Count(DelayedMessages, "delayed message")} and "
        + Count(DeadLetters, "dead letter");

    private static string Count(int number, string noun) =>
        $"{number} {noun}{(number == 1 ? "" : "s")}";
}
