namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>What a node does if it cannot recognize all logs of a cursor.</summary>
internal interface ICursorCatchUp
{
    /// <summary>Waits while the node is fetching the topic from its members.</summary>
    /// <exception cref="GossipException">topic-unknown, stopped.</exception>
    Task WaitAsync(CancellationToken stop);

    /// <summary>Reports that the reader may get messages again.</summary>
    void WarnOfRepeats();

    /// <summary>Reports that the reader gets a log again, because it has another branch here.
    /// </summary>
    void WarnOfOtherBranch();
}
