using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Messaging.Reading.Selection;

/// <summary>
/// Warns about subject patterns that are written like MQTT filters, once for each. It refuses
/// nothing, because subjects may contain +, # and /. Thread-safe.
/// </summary>
internal sealed partial class PatternReview(ILogger logger)
{
    /// <summary>Clients of the HTTP API choose patterns, and must not fill the log.</summary>
    private const int PatternsMax = 100;

    private readonly Lock _gate = new();

    /// <summary>It has the default topic, because the listener may run on other nodes.</summary>
    private readonly HashSet<TopicName> _mqttTopics = [new("mqtt")];

    private readonly HashSet<(TopicName Topic, string Pattern)> _logged = [];

    /// <summary>A listener starts after the readers, so their topic may still become its own.
    /// </summary>
    private readonly HashSet<(TopicName Topic, string Pattern)> _withSlash = [];

    public void Check(TopicName topic, PayloadFilter? filter)
    {
        foreach (var pattern in filter?.Patterns ?? [])
        {
            var hasWildcard = pattern.Split('.', '/').Any(level => level is "+" or "#");
            if (hasWildcard || pattern.Contains('/', StringComparison.Ordinal))
            {
                Note(topic, pattern, hasWildcard);
            }
        }
    }

    public void AddMqttTopic(TopicName topic)
    {
        using var scope = _gate.EnterScope();
        _mqttTopics.Add(topic);
        foreach (var (_, pattern) in _withSlash.Where(earlier => earlier.Topic == topic))
        {
            Warn(topic, pattern);
        }
    }

    [LoggerMessage(1027, LogLevel.Warning,
        "A reader of topic '{topic}' has the subject pattern '{pattern}', which looks like an MQTT "
        + "filter. It matches no MQTT name, so the reader passes over those messages. Subject "
        + "patterns use dots, * and >. For an MQTT filter, use MqttNames.ToSelector(filter).")]
    private static partial void LogMqttSyntax(ILogger logger, TopicName topic, string pattern);

    private void Note(TopicName topic, string pattern, bool hasWildcard)
    {
        using var scope = _gate.EnterScope();
        if (hasWildcard || _mqttTopics.Contains(topic))
        {
            Warn(topic, pattern);
        }
        else if (_withSlash.Count < PatternsMax)
        {
            _withSlash.Add((topic, pattern));
        }
    }

    private void Warn(TopicName topic, string pattern)
    {
        if (_logged.Count < PatternsMax && _logged.Add((topic, pattern)))
        {
            LogMqttSyntax(logger, topic, pattern);
        }
    }
}
