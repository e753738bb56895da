using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Messaging.Administration;

/// <summary>Applies the rule of <see cref="TopicLabels"/> to the settings of a node.</summary>
internal sealed class TopicLabelSettings(
    GossipOptions options, CarriedTopics topics, ILogger logger)
{
    /// <summary>
    /// Returns the configured topics to join at the start. The label of a stored owned topic is
    /// left out, unless the setting lists that topic too and so clearly means both.
    /// </summary>
    /// <exception cref="GossipException">options-invalid: a scope names such a label.</exception>
    public IEnumerable<TopicRef> ToJoin(IReadOnlyList<TopicRef> stored)
    {
        CheckScopes(stored);
        var listed = options.Topics.Where(topic => topic.IsSingleTopic)
            .Concat(options.LatestTopics).ToArray();
        var unlisted = new TopicLabels();
        foreach (var topic in stored.Except(listed))
        {
            unlisted.Add(topic.Name);
        }

        return listed.Where(topic => !unlisted.IsLabel(topic.Name));
    }

    /// <exception cref="GossipException">
    /// options-invalid: a scope names the label of one of these topics, and no public topic.
    /// </exception>
    public void CheckScopes(IEnumerable<TopicRef> joined)
    {
        if (ScopeSettings.RefusalsOf(options, joined).FirstOrDefault() is { } refusal)
        {
            throw new GossipException("options-invalid", refusal);
        }
    }

    /// <summary>Logs the warnings about the labels of these topics, which are joined.</summary>
    public void Warn(IEnumerable<TopicRef> joined)
    {
        foreach (var label in joined.Select(topic => new TopicName(topic.Name.Label)).Distinct())
        {
            if (topics.WarningFor(label) is { } warning)
            {
                logger.TopicNameAmbiguous(warning);
            }
            else if (topics.IsOnlyLabel(label) && SettingsWith(label) is { Length: > 0 } settings)
            {
                logger.TopicNameAmbiguous(topics.Labels.SettingWarning(settings, label));
            }
        }
    }

    private string SettingsWith(TopicName label) => string.Join(
        " and ",
        new (string Key, bool Has)[]
        {
            ("topics", options.Topics.Any(topic => topic.Name == label)),
            ("latest-topics", options.LatestTopics.Any(topic => topic.Name == label)),
            ("topic-scopes", options.TopicScopes.Any(scoped => scoped.Topic == label.Value)),
        }.Where(setting => setting.Has).Select(setting => $"gossip.{setting.Key}"));
}
