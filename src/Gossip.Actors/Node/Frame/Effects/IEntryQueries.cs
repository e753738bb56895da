namespace Gossip.Actors.Node.Frame.Effects;

/// <summary>Handles the questions and answers about single entries that sessions receive.</summary>
internal interface IEntryQueries
{
    /// <summary>Answers a peer that shares the topic.</summary>
    Task AnswerAsync(Link link, GossipMessage.EntryQuery query);

    /// <summary>Takes an answer; one that nobody waits for is dropped.</summary>
    void Take(Link link, long request, EntryTrace trace);
}
