using System.Collections.Concurrent;
using Gossip.Actors.Features.TopicActors;

namespace Gossip.Actors.Features.Removal;

/// <summary>
/// The topic actors that a request has started, and that the next request would start again. Unlike
/// an application's actors, they do not keep a node from leaving their topic.
/// </summary>
internal sealed class OnDemandActors(TopicActorsFeature actors)
{
    private readonly ConcurrentDictionary<(TopicName Topic, string Name), Action> _stopped = new();

    /// <summary>Registers a running actor, and what to call after it was stopped.</summary>
    public void Add(TopicName topic, string name, Action stopped) =>
        _stopped[(topic, name)] = stopped;

    /// <summary>The names of the application's own actors in a topic.</summary>
    public IEnumerable<string> OthersIn(TopicName topic) => actors.All
        .Where(actor => actor.Topic == topic && !_stopped.ContainsKey((topic, actor.Name)))
        .Select(actor => actor.Name);

    /// <summary>Notes that all actors of a topic have stopped with the topic's own.</summary>
    public void NoteStopped(TopicName topic)
    {
        foreach (var actor in _stopped.Keys.Where(actor => actor.Topic == topic))
        {
            if (_stopped.TryRemove(actor, out var stopped))
            {
                stopped();
            }
        }
    }
}
