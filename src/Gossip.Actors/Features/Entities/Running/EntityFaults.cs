using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// The last fault of each entity class in each topic. A failed event stays in the history, so a
/// fault lasts until the node restarts or leaves the topic. Thread-safe.
/// </summary>
internal sealed class EntityFaults(Func<TopicName, bool> isJoined)
{
    private readonly ConcurrentDictionary<(TopicName Topic, string Type), string> _faults = new();

    /// <summary>The newest fault since the node's start.</summary>
    public string? Last { get; private set; }

    /// <summary>Records a fault. Returns false if it repeats the last one of its class.</summary>
    public bool Add(TopicName topic, string type, string fault)
    {
        var isNew = _faults.GetValueOrDefault((topic, type)) != fault;
        _faults[(topic, type)] = Last = fault;
        return isNew;
    }

    /// <summary>The actor of the class logs each fault, of which only the last is listed.</summary>
    public IEnumerable<NodeProblem> FindProblems() =>
        from fault in _faults
        where isJoined(fault.Key.Topic)
        select new NodeProblem(
            NodeProblemCodes.EntityFailed,
            fault.Value,
            "Look for the errors of the entity class in the log, fix the class, and restart the "
            + "node.")
        {
            Topic = fault.Key.Topic.Value,
            Subject = fault.Key.Type,
            StartLevel = LogLevel.None,
        };
}
