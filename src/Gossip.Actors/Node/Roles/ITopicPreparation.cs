namespace Gossip.Actors.Node.Roles;

/// <summary>The role of a feature that takes part in joining and starting topics.</summary>
internal interface ITopicPreparation
{
    /// <summary>The topics that the node joins at its start for this feature.</summary>
    IEnumerable<TopicRef> OwnTopics => [];

    /// <summary>Runs before a new topic is stored, and throws to refuse it.</summary>
    void CheckJoin(TopicName topic)
    {
    }

    /// <summary>Runs before the topic's actor starts.</summary>
    void OnStarting(TopicRef topic)
    {
    }

    /// <summary>
    /// Runs when the topic's actor has started, and before anything reads the topic. The features
    /// are called in the reverse order of their list.
    /// </summary>
    Task OnStartedAsync(TopicRef topic) => Task.CompletedTask;
}
