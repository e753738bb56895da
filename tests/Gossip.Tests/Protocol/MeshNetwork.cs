using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Replication.Mesh;

namespace Gossip.Tests.Protocol;

/// <summary>
/// The meshes of nodes that are all connected, and nothing else of them. Messages arrive in the
/// order in which they were sent on a link; which link is next, is drawn.
/// </summary>
internal sealed class MeshNetwork
{
    private static readonly TopicId Topic = TopicId.OfPublic(ReplicaRig.Name);
    private static readonly ClockReading Now = new(TimeSpan.FromSeconds(1), 1);

    private readonly Random _random = new(5);
    private readonly SortedDictionary<int, TopicMesh> _meshes = [];
    private readonly Dictionary<(int From, int To), Queue<GossipMessage>> _links = [];
    private readonly Outbox _outbox = new();

    public MeshNetwork(int nodes, GossipMeshOptions options)
    {
        for (var node = 0; node < nodes; node++)
        {
            _meshes.Add(node, new(Topic, options, () => (ulong)_random.NextInt64()));
        }
    }

    public IEnumerable<int> Alive => _meshes.Keys;

    /// <summary>Each link has the number of the node at its other end.</summary>
    public IEnumerable<int> MembersOf(int node) =>
        _meshes[node].Members.Select(link => (int)link.Link.Number);

    public void Connect()
    {
        foreach (var from in _meshes.Keys)
        {
            foreach (var to in _meshes.Keys.Where(to => to < from))
            {
                _links[(from, to)] = new();
                _links[(to, from)] = new();
                Add(from, to, isOutbound: true);
                Add(to, from, isOutbound: false);
            }

            Deliver(messagesMax: 20);
        }

        Settle();
    }

    /// <summary>These nodes die at once, and their peers notice one after the other.</summary>
    public void Kill(int count)
    {
        foreach (var dead in _meshes.Keys.Take(count).ToArray())
        {
            _meshes.Remove(dead);
            foreach (var (node, mesh) in _meshes)
            {
                _links.Remove((dead, node));
                _links.Remove((node, dead));
                mesh.Remove(new(dead));
                Balance(node);
            }
        }

        Settle();
    }

    private void Settle() => Assert.True(Deliver(messagesMax: 100_000), "they find no end");

    private void Add(int node, int other, bool isOutbound)
    {
        _meshes[node].Add(new(new(other), Some.Author(other), Topic, true)
        {
            IsOutbound = isOutbound,
        });
        Balance(node);
    }

    /// <summary>True when none is left.</summary>
    private bool Deliver(int messagesMax)
    {
        for (var i = 0; i < messagesMax; i++)
        {
            var ready = _links.Where(link => link.Value.Count > 0).Select(link => link.Key)
                .ToArray();
            if (ready.Length == 0)
            {
                return true;
            }

            var (from, to) = ready[_random.Next(ready.Length)];
            switch (_links[(from, to)].Dequeue())
            {
                case GossipMessage.Graft:
                    _meshes[to].Graft(new(from), Now, _outbox);
                    break;
                case GossipMessage.Prune(_, var backoff):
                    _meshes[to].Prune(new(from), backoff, Now);
                    break;
            }

            Balance(to);
        }

        return false;
    }

    private void Balance(int node)
    {
        _meshes[node].Balance(Now, _outbox);
        foreach (var effect in _outbox.Drain())
        {
            if (effect is Effect.Tell(Signal.Send(var link, var message))
                && _links.TryGetValue((node, (int)link.Number), out var queue))
            {
                queue.Enqueue(message);
            }
        }
    }
}
