using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Requests;

/// <summary>
/// Logs what affects many requests alike: a mistake in the code once, and an overload once a
/// minute. Thread-safe.
/// </summary>
internal sealed partial class RequestWarnings(NodeContext node)
{
    public const string NestedAdvice =
        "Call the code directly, or give the nested requests a responder of their own.";

    public const string LossAdvice =
        "Send fewer large requests at once, or raise bytes-max for 'memory:requests/*' in "
        + "retention.topics on the callers and the responders.";

    private static readonly TimeSpan OverloadInterval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<object, TimeSpan> _loggedAt = new();

    public void WarnOfNestedCalls(string responder, int handlers)
    {
        if (TryTakeTurn((Obstacle.Nested, responder), OverloadInterval))
        {
            LogNestedCalls(node.Logger, handlers, responder);
        }
    }

    public void WarnOfLoss(TopicName topic)
    {
        if (TryTakeTurn((Obstacle.Loss, topic), OverloadInterval))
        {
            LogLoss(node.Logger, topic);
        }
    }

    public void WarnOfDroppedProbes(TopicName topic)
    {
        if (TryTakeTurn((EnvelopeKind.Probe, topic), OverloadInterval))
        {
            LogDroppedProbes(node.Logger, topic);
        }
    }

    public void WarnOfReservedCode(TopicName topic, Type request, string code)
    {
        if (TryTakeTurn((request, code), TimeSpan.MaxValue))
        {
            LogReservedCode(node.Logger, topic, code);
        }
    }

    public void WarnOfLostBaggage(Type message)
    {
        if (TryTakeTurn((MessageBaggage.LossWarning, message), TimeSpan.MaxValue))
        {
            LogLostBaggage(node.Logger, message.Name);
        }
    }

    private bool TryTakeTurn(object warning, TimeSpan interval)
    {
        var now = node.Now.Elapsed;
        return _loggedAt.TryGetValue(warning, out var last)
            ? now - last >= interval && _loggedAt.TryUpdate(warning, now, last)
            : _loggedAt.TryAdd(warning, now);
    }

    [LoggerMessage(1203, LogLevel.Warning,
        "All {count} handlers of the responder of '{name}' wait for nested requests to the same "
        + "responder, so it cannot start any request, and calls may time out. " + NestedAdvice)]
    private static partial void LogNestedCalls(ILogger logger, int count, string name);

    [LoggerMessage(1204, LogLevel.Warning,
        "A request in topic '{topic}' has timed out after the quota for messages in transit "
        + "deleted requests or replies that were not read yet. " + LossAdvice)]
    private static partial void LogLoss(ILogger logger, TopicName topic);

    [LoggerMessage(1205, LogLevel.Warning,
        "The responder of topic '{topic}' has thrown a ResponderException with the reserved code "
        + "'{code}'. Callers may conclude that the request was not started, and repeat it. Use a "
        + "code of your own.")]
    private static partial void LogReservedCode(ILogger logger, TopicName topic, string code);

    [LoggerMessage(1207, LogLevel.Warning,
        "Too many searches wait for the responders of topic '{topic}', so callers must repeat "
        + "some. Keep ids out of the subjects of requests, and do not block in AcceptsSubject.")]
    private static partial void LogDroppedProbes(ILogger logger, TopicName topic);

    [LoggerMessage(1208, LogLevel.Warning,
        MessageBaggage.LossWarning + " It was a request or a reply of the type {type}.")]
    private static partial void LogLostBaggage(ILogger logger, string type);
}
