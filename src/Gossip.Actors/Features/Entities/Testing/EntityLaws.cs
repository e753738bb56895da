using System.Collections.Immutable;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Features.Entities.Testing;

namespace Gossip.Actors.Entities.Testing;

/// <summary>
/// Checks a class of entities, with the data types in its state, for use in a unit test. Three
/// nodes with wrong clocks take random commands and hear of each other late. Then the state must be
/// the same on each: step by step, all at once, from a snapshot, from a checkpoint, and after a
/// command came twice. That finds a clock, chance or a mutation in <c>Apply</c>, and a state that
/// JSON does not keep.
/// </summary>
public static class EntityLaws
{
    private const string Id = "entity";
    private const int Steps = 40;

    /// <summary>The nodes that take the commands; the first owns the topic.</summary>
    public static ImmutableArray<Did> Nodes { get; } =
        [.. Enumerable.Range(0, 3).Select(ModelNode<int, int, int>.DidOf)];

    /// <summary>Plays random histories, some milliseconds each.</summary>
    /// <param name="create">Makes the class for a node.</param>
    /// <param name="command">Draws a command.</param>
    /// <param name="histories">How many; their seeds are 0, 1, 2 …</param>
    /// <exception cref="GossipException">entity-class: the law that is broken, and the seed.
    /// </exception>
    public static void Check<TCommand, TEvent, TState>(
        Func<Did, ReplicatedEntity<TCommand, TEvent, TState>> create,
        Func<Random, TCommand> command, int histories = 100)
        where TCommand : notnull
        where TEvent : notnull
        where TState : notnull
    {
        create(Nodes[0]).Check();
        for (var seed = 0; seed < histories; seed++)
        {
            using var trial = new Trial<TCommand, TEvent, TState>(create, seed);
            trial.Play(command);
            trial.Judge();
        }
    }

    private sealed class Trial<TCommand, TEvent, TState>(
        Func<Did, ReplicatedEntity<TCommand, TEvent, TState>> create, int seed) : IDisposable
        where TCommand : notnull
        where TEvent : notnull
        where TState : notnull
    {
        private readonly Random _random = new(seed);
        private readonly List<ModelNode<TCommand, TEvent, TState>> _nodes =
            [new(0, create), new(1, create), new(2, create)];

        private Action? _repeat;

        public void Play(Func<Random, TCommand> draw)
        {
            for (var step = 0; step < Steps; step++)
            {
                var (node, time) = (_nodes[_random.Next(3)], step + _random.Next(Steps));
                switch (_random.Next(20))
                {
                    case 0 when node == _nodes[0]:
                        node.Checkpoint(time);
                        break;
                    case < 3:
                        node.Entities.Passivate(Id);
                        break;
                    case < 10:
                        node.Receive(_nodes[_random.Next(3)].Delivered, _random.Next(1, 7));
                        break;
                    case var _ when node.Entities.Decide(
                        new(Id, draw(_random)) { CommandId = $"{step}" }) is { } events:
                        (_repeat = () => node.Publish(events, time))();
                        break;
                }

                var fold = node.Entities.FoldOf(Id);
                Require(fold.Failed is null, $"Apply throws {fold.Failed?.Reason}");
                Require(
                    EntityJson.TryWrite(fold.State) is { } json
                        && EntityJson.IsStable<TState>(json),
                    "a state does not survive a round trip through JSON");
            }
        }

        public void Judge()
        {
            var (owner, expected) = (_nodes[0], Exchange());
            using ModelNode<TCommand, TEvent, TState> whole = new(3, create), late = new(4, create);
            var settled = owner.Entities.Replica.Settled;
            whole.Receive(owner.Delivered);
            late.Receive(owner.Delivered.Where(
                entry => !settled.Contains(EventId.LogOf(entry.Header.Log), entry.Header.Seq)));
            _nodes.ForEach(node => Compare(node, "in another order of arrival"));
            Compare(whole, "when all events are applied at once");
            Compare(late, "from a checkpoint");
            _repeat?.Invoke();
            Require(Exchange().State == expected.State,
                "a command that arrived twice counts twice");

            void Compare(ModelNode<TCommand, TEvent, TState> node, string how) => Require(
                node.Entities.Show(Id) == expected
                    && node.Entities.Index.Checkpoints.Disputed is null,
                $"the state differs {how}: {node.Entities.Show(Id).State}, not {expected.State}");
        }

        public void Dispose() => _nodes.ForEach(node => node.Dispose());

        private (string State, UInt128 Events) Exchange()
        {
            _nodes.ForEach(to => _nodes.ForEach(from => to.Receive(from.Delivered)));
            return _nodes[0].Entities.Show(Id);
        }

        private void Require(bool holds, string otherwise)
        {
            if (!holds)
            {
                throw new GossipException("entity-class", $"With seed {seed}, {otherwise}.");
            }
        }
    }
}
