namespace Gossip.Actors.Api.Contracts;

/// <summary>
/// A topic as an application names it: a public topic's name, <c>label@owner</c> for a joined topic
/// with an owner, or <c>label@owner/id</c> for one that may not be joined yet.
/// </summary>
internal readonly record struct TopicText(TopicName Name, TopicId? Id)
{
    /// <summary>
    /// Checks a name without a node. For <c>label@hub</c>, whose owner may not be known yet, the
    /// result is only the label, so use it in messages and never to find the topic.
    /// </summary>
    /// <exception cref="ArgumentException">The text is not a topic name.</exception>
    public static TopicName Validate(string topic) =>
        FleetTopics.LabelOf(topic) ?? Parse(topic).Name;

    /// <exception cref="ArgumentException">The text is not a topic name.</exception>
    public static TopicText Parse(string topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        topic = PastedText.TrimTopic(topic);
        try
        {
            var owner = topic.IndexOf('@', StringComparison.Ordinal);
            if (owner < 0 || topic.IndexOf('/', owner) < 0)
            {
                return new(new(topic), null);
            }

            var (id, name) = TopicRef.Parse(topic);
            return new(name, id);
        }
        catch (FormatException e)
        {
            throw new ArgumentException(e.Message, nameof(topic), e);
        }
    }
}
