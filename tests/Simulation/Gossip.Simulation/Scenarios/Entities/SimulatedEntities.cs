using Gossip.Actors.Features.Entities.Testing;
using Gossip.Actors.Protocol;

namespace Gossip.Simulation.Scenarios;

/// <summary>Gives entities what a simulated node has delivered, as their actor would.</summary>
internal sealed class SimulatedEntities(SimulatedNode node, TopicRef topic) : IDisposable
{
    private ModelEntities<Note, Note, Notes> _entities = new(new Notebook(), topic);
    private IReadOnlyList<Entry> _given = [];

    public SimulatedNode Node => node;

    /// <summary>Begins anew where a closure or a restore took entries back.</summary>
    public ModelEntities<Note, Note, Notes> CatchUp()
    {
        var delivered = node.Delivered(topic);
        if (!delivered.Take(_given.Count).SequenceEqual(_given))
        {
            _entities.Dispose();
            (_entities, _given) = (new(new Notebook(), topic), []);
        }

        delivered.Take(_given.Count).Where(e => e.IsErased).ToList().ForEach(_entities.Erase);
        foreach (var (index, entry) in delivered.Index().Skip(_given.Count))
        {
            _entities.Add(new(index + 1, entry));
        }

        _given = delivered;
        return _entities;
    }

    public void Dispose() => _entities.Dispose();
}
