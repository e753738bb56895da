namespace Gossip.Host.Client;

/// <summary>One of the topics that a <see cref="PatternTail"/> prints.</summary>
internal interface ITopicTail
{
    long Printed { get; }

    /// <summary>Prints up to so many stored messages, after those of the previous turn.</summary>
    Task ReadTurnAsync(NodeClient node, long max, CancellationToken stop);
}
